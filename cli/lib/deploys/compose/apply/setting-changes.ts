import { isDeepStrictEqual } from 'node:util';
import { DISPOSABLE_VAR } from '../../../../../src/lib/reports/unkept-data.ts';
import { ApiError } from '../../../line/cli-error.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';
import { COPYING_VAR, type Marker } from './marker.ts';
import { withConsent } from './privilege-changes.ts';
import { realName } from '../../../../../src/lib/settings/dotted-names.ts';
import { unchecked } from '../../../api/unchecked.ts';
import { fingerprint, MARKER_VAR } from '../../../../../src/lib/settings/compose-marker.ts';
import { wantsDevices } from '../plan/devices.ts';

type Values = Readonly<Record<string, unknown>>;

/** A few, because a run may stop before it deploys the image that it recorded. */
const IMAGES_REMEMBERED = 5;

export async function containerChanges(comparison: Comparison): Promise<readonly Change[]> {
  const {
    context: { api, screen },
    path,
    service,
    marker,
  } = comparison;
  const rest = `/containers/${service.type}` as const;
  const live = await readLive(comparison, `/kith${path}${rest}`);
  const isFallback = service.hasBootLimit !== true;
  // The number of seconds may be the same with and without a limit in the file.
  const known = live?.boot_fallback === !isFallback ? { ...live, boot_timeout: null } : live;
  const settings = patchOf(known ?? {}, service.settings, marker.settings);
  const files = patchOf(
    (await readLive(comparison, `/kith${path}${rest}/files`)) ?? {},
    service.files,
    marker.files,
  );
  const setRoot = (): Promise<unknown> =>
    api.patch(`/kith${path}${rest}`, { root: service.mayBeRoot }).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      screen.warn(`Only an admin can allow root: kith ps:set ${service.type} root=true -a ${service.app}`);
    });
  const text = describePatch({ ...settings, ...files });
  return [
    ...changeIf(
      service.mayBeRoot !== (live?.root ?? false),
      `${service.mayBeRoot ? 'allow' : 'forbid'} root in the container`,
      setRoot,
    ),
    ...changeIf(text !== '', `container: ${text}`, () =>
      api.patch(`/kith${path}${rest}`, { ...settings, boot_fallback: isFallback, files: unchecked(files) }),
    ),
  ];
}

export async function checkChanges(comparison: Comparison): Promise<readonly Change[]> {
  const {
    context: { api },
    path,
    marker,
    service: { type, check },
  } = comparison;
  const live = (await readLive(comparison, `/kith${path}/health-checks`))?.find((each) => each.type === type);
  const url = `/kith${path}/health-checks/${type}` as const;
  const isSet = live?.has_setting === true;
  if (check === null)
    return changeIf(isSet && marker.check !== null, 'remove the health check', () => api.delete(url));
  const { enabled = true, ...fields } = check;
  const isSame =
    isSet &&
    marker.check === fingerprint(check) &&
    live.checks.every((each) => isDeepStrictEqual(patchOf(each, fields, []), {}));
  return changeIf(!isSame, `${enabled ? 'set' : 'turn off'} the health check`, () => api.put(url, check));
}

type Found = Pick<Marker, 'depth' | 'sources' | 'published' | 'rules'>;

/** Also writes the marker, so it must follow every step that removes what the old marker lists. */
export function configChanges(comparison: Comparison, found: Found): readonly Change[] {
  const { service } = comparison;
  const { [DISPOSABLE_VAR]: paths, ...config } = service.config;
  // An installation must not restart only to list its tmpfs paths.
  const canWait =
    paths?.split(',').every((path) => service.tmpfs.includes(path)) === true &&
    allConfigChanges({ ...comparison, service: { ...service, config } }, found).length === 0;
  return canWait ? [] : allConfigChanges(comparison, found);
}

function allConfigChanges(comparison: Comparison, found: Found): readonly Change[] {
  const { context, path, service, marker, config, options } = comparison;
  const isEdited = (key: string): boolean =>
    fingerprint(config[key]) !== (marker.config[key] ?? fingerprint(null));
  const keepsEdits = options.catalogue !== undefined || options.keepsEdits === true;
  const args = Object.entries(service.sealed?.args ?? {}).filter(([key]) => key in config);
  const patch = Object.fromEntries([
    ...Object.entries(patchOf(config, service.config, Object.keys(marker.config))).filter(
      ([key]) => !(keepsEdits && isEdited(key)),
    ),
    ...args.filter(([key, value]) => config[key] !== value),
  ]);
  const { changingRules: _, ...next } = withConsent({ ...nextMarker(comparison), ...found }, comparison);
  const text = describePatch(patch);
  // An installation must not restart only to record its address.
  const { urls: _urls, ...withoutUrls } = next;
  const needed = options.catalogue !== undefined && marker.urls === undefined ? withoutUrls : next;
  const undoneVars = Object.keys(patch)
    .filter((key) => isEdited(key) && !args.some(([name]) => name === key))
    .map(realName);
  return changeIf(
    text !== '' || COPYING_VAR in config || !isDeepStrictEqual(needed, marker),
    `config: ${text || `set ${MARKER_VAR}`}`,
    () =>
      context.api.patch(`${path}/config-vars`, {
        ...patch,
        [MARKER_VAR]: JSON.stringify(next),
        [COPYING_VAR]: null,
      }),
  ).map((change) => ({ ...change, undoneVars }));
}

function nextMarker({
  service,
  storage,
  marker,
  config: live,
  options: { catalogue, urls = {} },
}: Comparison): Marker {
  const { config, settings, files, source, check, peer, devices, mayBeRoot, runsOnce } = service;
  // A secret that the user unset is generated anew in each run, which is not a change.
  const recorded = (key: string): string =>
    (catalogue === undefined || key in live ? null : marker.config[key]) ?? fingerprint(config[key]);
  const mounts = [...storage.mounts, ...storage.shares]
    .map(({ home, path, isReadOnly }) => `${home.service}/${home.name}:${path}:${isReadOnly}`)
    .sort();
  const told = Object.entries(urls).filter(([, url]) =>
    Object.values(config).some((value) => value.includes(new URL(url).hostname)),
  );
  const { urls: _, ...kept } = marker;
  return {
    ...kept,
    ...(told.length > 0 && { urls: Object.fromEntries(told) }),
    type: service.type,
    ...(catalogue && { catalogue }),
    config: Object.fromEntries(Object.keys(config).map((key) => [key, recorded(key)])),
    settings: Object.keys(settings),
    files: Object.keys(files),
    networks: [...service.networks],
    volumes: storage.mounts.map(({ home }) => home.name).sort(),
    shares: storage.shares.map(({ path }) => path).sort(),
    images:
      catalogue && source.tag === 'image'
        ? [...new Set([...marker.images, source.image])].slice(-IMAGES_REMEMBERED)
        : [],
    check: check && fingerprint(check),
    pinned: !runsOnce && (peer !== null || wantsDevices(service)),
    shape: fingerprint([settings, files, mounts, mayBeRoot, peer, devices]),
  };
}

/** The values that differ, and null for each of the `own` keys that is no longer wanted. */
function patchOf(live: Values, wanted: Values, own: readonly string[]): Values {
  const pairs = [...own, ...Object.keys(wanted)].map((key) => [key, wanted[key] ?? null] as const);
  return Object.fromEntries(pairs.filter(([key, value]) => !isDeepStrictEqual(live[key] ?? null, value)));
}

function describePatch(patch: Values): string {
  const byVerb = Map.groupBy(Object.keys(patch), (key) => (patch[key] === null ? 'remove' : 'set'));
  return [...byVerb].map(([verb, keys]) => `${verb} ${keys.map(realName).join(', ')}`).join('; ');
}
