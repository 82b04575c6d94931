import { ALL_ENGINES, ENGINES, serverKind } from '../../src/lib/databases/engines.ts';
import type { VNode } from 'preact';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, More, Select, optionalOf, textOf } from '../parts/fields.tsx';
import { Loaded } from '../parts/notice.tsx';
import { Card } from './card.tsx';
import { confirmationOf } from './data-names.ts';
import { addDatabase } from './create-database.ts';
import { Download, today } from './download.tsx';
import { ImageServerCard } from './image-servers.tsx';
import { WHILE_COPYING } from './limits.ts';
import { LoadDump } from './load-dump.tsx';
import { RollBack } from './roll-back.tsx';
import { Schedule } from './schedule.tsx';
import { ServerCard } from './servers.tsx';
import { Statements } from './statements.tsx';
import { describePostgres } from '../../src/api/addons/describe-postgres.ts';
import { plainAddon } from '../lib/plain-words.ts';

type Props = AppProps & { readonly addon: AddonResource };

const STATES = {
  provisioning: 'starting',
  provisioned: 'ready',
  deprovisioning: 'being destroyed',
  deprovisioned: 'destroyed',
} as const;

export function Databases({ app }: AppProps): VNode {
  const addons = useResource(`/apps/${app.id}/addons`, { everyMs: 2_000 });
  const servers = useResource(`/kith/apps/${app.id}/servers`, { everyMs: 2_000 }).data ?? [];
  const images = useResource(`/kith/apps/${app.id}/database-servers`, { everyMs: 10_000 }).data ?? [];
  const serverOf = ({ addon_service: service }: AddonResource): ServerStatus | undefined => {
    const [only, ...others] = servers.filter(({ engine }) => ENGINES[engine].provider === service.name);
    // With several, their own cards tell which one is down.
    return others.length === 0 ? only : undefined;
  };
  return (
    <Section title="Databases and add-ons" tools={app.may.operate && <Add app={app} />}>
      <Loaded from={addons}>
        {(all) => (
          <div class="stack">
            {all.length + servers.length + images.length === 0 && <Empty text="No databases." />}
            {all.map((addon) => (
              <AddonCard key={addon.id} app={app} addon={addon} server={serverOf(addon)} />
            ))}
            {images.map((server) => (
              <ImageServerCard key={server.process_type} app={app} server={server} />
            ))}
            {servers.map((status) => (
              <ServerCard key={status.app.id} status={status} />
            ))}
          </div>
        )}
      </Loaded>
    </Section>
  );
}

function AddonCard({ app, addon, server }: Props & { readonly server: ServerStatus | undefined }): VNode {
  const { id, name, state, plan } = addon;
  const isOwn = addon.app.id === app.id;
  const kind = isOwn && state === 'provisioned' ? serverKind(addon.addon_service.name) : null;
  const hasDumps = kind?.hasDumpBackups === true;
  const progress = useProgress(addon);
  const hasStatistics = kind === ENGINES.postgresql && server?.accepts_writes !== false;
  const { data, error } = useResource(hasStatistics ? `/kith/addons/${id}/postgres` : null, {
    everyMs: 10_000,
  });
  const database = error === null ? data : null;
  const facts = {
    Progress: progress,
    Plan: plan.name.replace(/^kith-\w+:/, ''),
    ...(database && describePostgres(database)),
    Statistics: error === null ? undefined : `unknown. ${error.message}`,
    'Config vars': addon.config_vars.join(', ') || undefined,
    'Belongs to': isOwn ? undefined : addon.app.name,
  };
  return (
    <Card
      name={plainAddon(name, addon.app.name)}
      state={server?.accepts_writes === false && state === 'provisioned' ? 'down' : STATES[state]}
      facts={facts}
      details={database && <Statements addon={addon} database={database} />}
    >
      {hasDumps && mayAdminister() && (
        <Schedule subject={{ type: 'database', app: app.name, name }} holder={server?.primary.peer.id} />
      )}
      {hasDumps && kind.replicates && server && app.may.restore_data && <RollBack app={app} addon={addon} />}
      {hasDumps && app.may.download_database && (
        <Download
          title={`Download ${name}`}
          path={`/kith/addons/${id}/dump`}
          fileName={`${name}-${today()}.${kind.dumpEnding}`}
        >
          <p>You get a {kind.title} dump of the current data. The app keeps running.</p>
        </Download>
      )}
      {hasDumps && app.may.restore_data && <LoadDump addon={addon} engine={kind.engine} />}
      {kind !== null && app.may.operate && <Rotate addon={addon} />}
      {isOwn && app.may.operate && <Destroy app={app} addon={addon} />}
    </Card>
  );
}

/** What an add-on that is not ready waits for. */
function useProgress(addon: AddonResource): string | undefined {
  const isPending = addon.state === 'provisioning';
  const needsStack = isPending && serverKind(addon.addon_service.name) !== null;
  const stacks = useResource(needsStack ? '/kith/stacks' : null).data;
  if (!isPending) return undefined;
  if (stacks?.awaited == null) return addon.provision_message ?? undefined;
  return 'Starts by itself when the hosts have the stack, the base image for databases. You can leave this page.';
}

function Add({ app }: AppProps): VNode {
  const run = (form: FormData): Promise<AddonResource> =>
    addDatabase(app.id, textOf(form, 'plan'), optionalOf(form, 'prefix'));
  return (
    <DialogButton title="Add a database" action={{ name: 'Add', run }}>
      <Select
        label="Kind"
        name="plan"
        options={ALL_ENGINES.map(({ provider, title }) => ({ value: provider, label: title }))}
      />
      <More>
        <Field label="Prefix of the config var" name="prefix" hint="CACHE gives CACHE_URL." isOptional />
      </More>
      <p class="muted">
        The app restarts with the database's URL in a config var. The first database of a kind also starts its
        server, which needs an admin and can take a few minutes.
      </p>
    </DialogButton>
  );
}

function Rotate({ addon: { id, name } }: Pick<Props, 'addon'>): VNode {
  const run = (): Promise<unknown> => api.post(`/kith/addons/${id}/actions/rotate`, {}, WHILE_COPYING);
  return (
    <DialogButton
      label="Change the password"
      title={`Change the password of ${name}`}
      action={{ name: 'Change', run }}
    >
      <p>
        Each app that uses it restarts with new credentials. The old ones keep working until no dyno uses
        them, for at most 30 minutes.
      </p>
    </DialogButton>
  );
}

function Destroy({ app, addon: { id, name, addon_service: service } }: Props): VNode {
  const run = (): Promise<unknown> => api.delete(`/apps/${app.id}/addons/${id}`, {});
  return (
    <DialogButton
      title={`Destroy ${name}`}
      action={{ name: 'Destroy', run, confirm: confirmationOf(name, app.name) }}
    >
      <p>
        This destroys {plainAddon(name, app.name)} with all its data, and restarts {app.name} without it.
      </p>
      {serverKind(service.name) !== null && <p>A last dump stays under Backups for a week.</p>}
    </DialogButton>
  );
}
