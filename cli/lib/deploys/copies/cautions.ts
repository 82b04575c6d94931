import { OPEN_COPY } from '../../../../src/ledger/apps/isolation.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { realName } from '../../../../src/lib/settings/dotted-names.ts';
import { MARKER_VAR } from '../../../../src/lib/settings/compose-marker.ts';
import type { Client } from '../../api/client.ts';
import { outsideDatabases } from './copied-vars.ts';
import type { Pair } from './read-original.ts';

/** Why the copy must not start. Each reason names its next step. */
export async function reasonsToStayStopped(api: Client, pairs: readonly Pair[]): Promise<readonly string[]> {
  const copies = await Promise.all(
    pairs.map(async ({ name }) => ({
      name,
      app: await api.get(`/apps/${name}`),
      config: await api.get(`/apps/${name}/config-vars`),
      attachments: await api.get(`/apps/${name}/addon-attachments`),
      ports: await api.get(`/kith/apps/${name}/ports`),
    })),
  );
  const own = [
    ...pairs.flatMap(({ setup }) => setup.kith.names?.services.flatMap(({ names }) => names) ?? []),
    ...copies.flatMap(({ ports }) => ports.map(({ number }) => `${INTERNAL_HOST}:${number}`)),
    ...copies
      .flatMap(({ config, attachments }) =>
        attachments.flatMap(({ config_vars }) =>
          config_vars.flatMap((key) => URL.parse(config[key] ?? '') ?? []),
        ),
      )
      .flatMap(({ hostname, host }) => (hostname === INTERNAL_HOST ? host : [])),
  ];
  const hasDocker = (await api.get('/kith/peers')).some(({ runtime }) => runtime === 'docker');
  return copies.flatMap(({ name, app, config, attachments }) => {
    const outside = outsideDatabases(config, own).filter((key) => !key.startsWith(MARKER_VAR));
    const provided = outside.filter((key) =>
      attachments.some(({ config_vars }) => config_vars.includes(key)),
    );
    const others = outside.filter((key) => !provided.includes(key)).map(realName);
    return [
      others.length > 0 &&
        `These config vars of ${name} point to a database outside the copy: ${others.join(', ')}. Change them before you start it`,
      provided.length > 0 &&
        `The server behind ${provided.join(', ')} is outside the cluster, so Kith cannot keep ${name} from the original's database there. Check that its files hold none of the original's passwords`,
      !hasDocker &&
        app.copy?.isolated === true &&
        `Without Docker, Kith cannot keep ${name} from the original's databases. Check that its code and files hold none of the original's passwords, and run \`kith features:enable ${OPEN_COPY} -a ${name}\``,
    ].filter((reason) => reason !== false);
  });
}

/** The ways to the original that Kith cannot close, and that a running copy may do without. */
export function cautionsFor({ name, original, setup, config }: Pair): readonly string[] {
  const { domains = [], published_ports: ports = [] } = setup.kith;
  const keysWhere = (test: (key: string, value: string) => boolean): string =>
    Object.entries(config)
      .flatMap(([key, value]) => (!key.startsWith(MARKER_VAR) && test(key, value) ? realName(key) : []))
      .join(', ');
  const addresses = keysWhere((_, value) =>
    domains.some((domain) => value.includes(domain.replace('*', ''))),
  );
  const buckets = keysWhere((key, value) => value !== '' && /BUCKET(?:_NAME)?$/i.test(key));
  return [
    addresses !== '' && `These config vars of ${name} still name a domain of the original: ${addresses}`,
    buckets !== '' && `${name} can change the files in the original's bucket. Set ${buckets} to another one`,
    ports.length > 0 && `${name} can reach the published ports of ${original.name}, as any client can`,
  ].filter((text) => text !== false);
}
