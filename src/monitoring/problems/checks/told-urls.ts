import { z } from 'zod';
import { liveApps } from '../../../api/app.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { isOnlyForHosts, isUnannounced, urlToOpen, type AppUrls } from '../../../lib/names/app-urls.ts';
import { parsePlace } from '../../../place.ts';
import { fingerprint, MARKER_VAR } from '../../../lib/settings/compose-marker.ts';
import { jsonOrNull } from '../../../lib/text/json-or-null.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { OwnSight, ProgramSight } from '../sight.ts';

/** Anyone who deploys can edit a marker, and these words end up in a command for an admin. */
const word = z.string().regex(/^[a-z\d][\w-]{0,99}$/);
const origin = z
  .string()
  .regex(/^https?:\/\/[\w.:-]{1,300}$/)
  .refine((text) => URL.canParse(text));
const schema = z.object({
  project: word,
  service: z.string(),
  catalogue: z.object({ entry: word, url: origin.nullable() }).optional(),
  config: z.record(z.string(), z.string()),
  urls: z.record(z.string(), origin).optional(),
});

type Service = { readonly app: App; readonly marker: z.output<typeof schema> };

/** Programs that Kith has told another address than the one that their app has now. */
export function toldUrlProblems(sight: OwnSight): readonly Problem[] {
  const { view, programs } = sight;
  if (programs === undefined) return [];
  const services = liveApps(view).flatMap((app): Service[] => {
    // The remedy would start a project that its user has stopped.
    if (app.group === null || app.formation.values().every(({ quantity }) => quantity === 0)) return [];
    const marker = schema.safeParse(jsonOrNull(programs.configVar(app, MARKER_VAR) ?? '')).data;
    return marker?.project === app.group.name ? [{ app, marker }] : [];
  });
  return [...Map.groupBy(services, ({ app }) => app.group?.id).values()].flatMap((project) => {
    const all = project.flatMap((service) => toldUrls(service, programs));
    return project.flatMap(({ app, marker }) => {
      const own = all.filter(([service]) => service === marker.service).map(([, url]) => new URL(url));
      if (own.length === 0) return [];
      const urls = programs.urlsOf(app);
      const best = new URL(urlToOpen(urls));
      const hasPort = (url: URL): boolean => url.port === best.port || isOpenPort(url, sight);
      // An address that the user has chosen may be a proxy's, with any scheme and port.
      const isChosen = marker.catalogue?.url != null;
      const told = own.find((url) =>
        isChosen
          ? isLost(app, urls, url)
          : url.hostname !== best.hostname || url.protocol !== best.protocol || !hasPort(url),
      );
      if (told === undefined || isUnannounced(urls)) return [];
      return problem('app_url_outdated', {
        app: app.name,
        project: marker.project,
        entry: marker.catalogue?.entry,
        told: told.origin,
        best: best.origin,
        reach: isOnlyForHosts(told.href)
          ? 'hosts'
          : hasName(app, urls, told) && hasPort(told)
            ? 'all'
            : 'none',
      });
    });
  });
}

/** Pairs of a service and its URL, as this app's config has them. Values that the user has edited do not count. */
function toldUrls(
  { app, marker }: Service,
  { configVar }: ProgramSight,
): readonly (readonly [string, string])[] {
  if (marker.urls === undefined && marker.catalogue === undefined) return [];
  const text = Object.entries(marker.config)
    .map(([key, recorded]) => ({ value: configVar(app, key), recorded }))
    .flatMap(({ value, recorded }) => (fingerprint(value) === recorded ? (value ?? []) : []))
    .join(' ');
  const chosen = marker.catalogue?.url;
  if (chosen != null) return text.includes(new URL(chosen).hostname) ? [['app', chosen]] : [];
  if (marker.urls !== undefined)
    return Object.entries(marker.urls).filter(([, url]) => text.includes(new URL(url).hostname));
  // A stored marker may have no URLs. Its program got the default URL of the service "app", or only its host.
  const name = `(?:${app.name}|${marker.project})`;
  const [whole] = new RegExp(String.raw`https?://${name}\.[\w.:-]+`).exec(text) ?? [];
  const [host = ''] = new RegExp(String.raw`${name}\.localhost(?::\d+)?`).exec(text) ?? [];
  const url = origin.safeParse(whole ?? `http://${host}`).data;
  return url === undefined ? [] : [['app', url]];
}

/** A host without a local network does not know the app's `.local` name, which other hosts may announce. */
function isLost(app: App, urls: AppUrls, url: URL): boolean {
  return (
    !hasName(app, urls, url) &&
    !['local', 'localhost'].some((suffix) => url.hostname === `${app.name}.${suffix}`)
  );
}

function hasName(app: App, { web_url, local_url = web_url }: AppUrls, { hostname }: URL): boolean {
  return (
    app.domains
      .keys()
      .some((name) => name === hostname || (name.startsWith('*.') && hostname.endsWith(name.slice(1)))) ||
    [web_url, local_url].some((url) => new URL(url).hostname === hostname)
  );
}

/** The URL may come from a host with other ports than this one. */
function isOpenPort({ port, protocol }: URL, { statuses }: OwnSight): boolean {
  const number = Number(port) || (protocol === 'https:' ? 443 : 80);
  return statuses
    .flatMap(({ facts }) => facts ?? [])
    .some(({ addrs, webPorts }) => webPorts.includes(number) || parsePlace(addrs.http)?.port === number);
}
