import type { SourceApp } from '../source.ts';
import { dockerOptions, mountOf, parsePorts, webPortOf, type Report } from './output.ts';

/** Options that are imported in another form, or that Kith does not need. */
const KNOWN_OPTION = /^(?:--restart\b|--link[ =]dokku\.(?:postgres|redis|mysql|mariadb)\.)/;
/** The name under which a linked service resolves, in a URL or alone. */
const SERVICE_HOST = /(?:^|@|\/\/|host=)(dokku-[a-z]+-[\w-]+)(?:$|[:/ ;])/;

/** `ps:stop` turns `restore` off, and a crash does not. */
export function wasStopped(report: Report): boolean {
  return report.get('running') === 'false' && report.get('restore') === 'false';
}

/** With nginx, a plugin installs the certificate. The other proxies get theirs themselves. */
export function usesLetsEncrypt(report: Report): boolean {
  const hasAccount = [...report.keys()].some((label) => label.endsWith(' letsencrypt email'));
  return hasAccount || /let'?s encrypt/i.test(report.get('ssl issuer') ?? '');
}

/**
 * One sentence for each of an app's settings that is not imported.
 * @param vars all config vars, except those that will point to an add-on
 */
export function unmatchedSettings(report: Report, vars: SourceApp['config']): readonly string[] {
  const ports = parsePorts(report).filter(
    ({ inner, outer }) => inner !== webPortOf(report) || (outer !== 80 && outer !== 443),
  );
  return [
    ...ports.map(
      ({ scheme, outer, inner }) =>
        `The port mapping ${scheme}:${outer}:${inner} is not copied. Kith serves one port of web, through its router. For others, see \`kith help ports:publish\``,
    ),
    ...new Set(unmatchedOptions(report)),
    ...Object.entries(vars).flatMap(([key, value]) => {
      const host = SERVICE_HOST.exec(value)?.[1];
      return host === undefined ? [] : [`${key} names the host ${host}, which exists only on Dokku`];
    }),
    ...Object.entries(conditions(report, vars)).flatMap(([text, applies]) => (applies ? [text] : [])),
  ];
}

function unmatchedOptions(report: Report): readonly string[] {
  return [...report.keys()]
    .filter((label) => /^docker options (?:build|deploy)/.test(label))
    .flatMap((label) => dockerOptions(report, label))
    .filter((option) => !KNOWN_OPTION.test(option) && mountOf(option) === null)
    .map((option) => {
      const [, plugin, name] = /^--link[ =]dokku\.(\w+)\.([^:]+)/.exec(option) ?? [];
      if (plugin !== undefined) return `The ${plugin} service ${name} and its data are not copied`;
      // Values may be secret.
      return `The Docker option ${/^--link[ =][^:]+|^[\w-]+/.exec(option)?.[0] ?? ''} is not copied`;
    });
}

function conditions(report: Report, vars: SourceApp['config']): Readonly<Record<string, boolean>> {
  const has = (label: RegExp, value: RegExp = /./): boolean =>
    [...report].some((row) => label.test(row[0]) && value.test(row[1]));
  const hasCertificate = report.get('ssl enabled') === 'true';
  return {
    'The app is stopped on Dokku, so it gets no dynos': wasStopped(report),
    "This Dokku version cannot pause cron tasks. Remove them from the dokku user's crontab before the cutover":
      Number(report.get('cron task count')) > 0 && !report.has('cron computed maintenance'),
    'Suspended cron tasks would run here. Give them "maintenance": true in app.json': has(
      /^cron maintenance \w/,
      /^true$/,
    ),
    'The certificate is not copied. Add it with `kith certs:add CRT KEY -a APP`':
      hasCertificate && !usesLetsEncrypt(report),
    'Dokku redirects to HTTPS. Once the app has a certificate here, run `kith routing:https on -a APP`':
      hasCertificate || usesLetsEncrypt(report),
    'The custom start command is not copied. Put it in the Procfile':
      has(/ start cmd$/) || Object.keys(vars).some((key) => /^DOKKU_.*START_CMD$/.test(key)),
    'Docker networks are not copied. See `kith help names:set`': has(
      /^network .*(?:attach post|initial network)/,
    ),
  };
}
