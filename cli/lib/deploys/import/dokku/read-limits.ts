import type { SourceLimit } from '../source.ts';
import type { DokkuHost } from './host.ts';
import type { Report } from './output.ts';
import { RemoteError } from './remote-program.ts';

/** The ways in which Dokku keeps visitors out. The files in `nginx.conf.d` are out of sight, except for http-auth's. */
export async function readLimits(
  host: DokkuHost,
  app: string,
  report: Report,
): Promise<readonly SourceLimit[]> {
  // The command fails for an app that nginx does not serve.
  const nginx = await host.run('nginx:show-config', app).catch((error: unknown) => {
    if (error instanceof RemoteError) return '';
    throw error;
  });
  const labels = [...report]
    .flatMap(([label, value]) => (/^docker options| labels$/.test(label) ? [value] : []))
    .join();
  const all: readonly (readonly [applies: boolean, SourceLimit['rule'], what: string])[] = [
    [report.get('http auth enabled') === 'true', 'login', 'The password of http-auth'],
    [
      /^\s*(?:auth_basic|auth_request|ssl_verify_client)\s+(?!off\b)/m.test(nginx),
      'login',
      "The login in nginx's configuration",
    ],
    [/\.(?:basic|digest|forward)_?auth\b/i.test(labels), 'login', "The login in the proxy's labels"],
    [/^\s*allow\s+[\da-f]*[.:]/im.test(nginx), 'allow', "The list of addresses in nginx's configuration"],
    [/\.ip(?:allow|white)list\b/i.test(labels), 'allow', "The list of addresses in the proxy's labels"],
    [report.get('proxy enabled') === 'false', 'allow', "The setting that keeps the app off Dokku's proxy"],
  ];
  return all.flatMap(([applies, rule, what]) => (applies ? [{ rule, what }] : []));
}
