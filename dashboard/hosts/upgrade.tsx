import type { VNode } from 'preact';
import type { UpgradeResource } from '../../src/api/hosts/upgrade.ts';
import { api } from '../lib/api.ts';
import { counted, UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { Badge, Prose, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Loaded, Warnings } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { StartUpgrade } from './start-upgrade.tsx';
import { UpgradeKey } from './upgrade-key.tsx';

type Props = { readonly upgrade: UpgradeResource };

export function Upgrade(): VNode {
  const upgrade = useResource('/kith/upgrade', { everyMs: 2_000 });
  const tools = upgrade.data && <Tools upgrade={upgrade.data} />;
  return (
    <Section title="Version of Kith" tools={tools}>
      <Loaded from={upgrade}>{(data) => <Progress upgrade={data} />}</Loaded>
    </Section>
  );
}

function Progress({ upgrade }: Props): VNode {
  const { version, state, hosts } = upgrade;
  const done = hosts.filter((host) => host.state === 'done').length;
  return (
    <>
      {state !== 'none' && (
        <p role="status">
          Upgrade to {version}: {done} of {counted(hosts.length, 'host')} upgraded
          {state === 'failed' && ', then it failed'}
        </p>
      )}
      <Warnings messages={upgrade.warnings ?? []} />
      <Table
        rows={hosts}
        empty="No hosts"
        isCompact
        columns={{
          Host: ({ name }) => name,
          Version: (host) => host.version ?? UNKNOWN,
          Upgrade: (host) => (
            <>
              {host.state === 'idle' ? 'none' : <Badge state={host.state.replace('_', ' ')} />}{' '}
              <Prose text={host.note} />
            </>
          ),
        }}
      />
    </>
  );
}

function Tools({ upgrade }: Props): VNode {
  const { state, hosts, key } = upgrade;
  const isUnfinished = state !== 'none' && hosts.some((host) => host.state !== 'done');
  return (
    <>
      <StartUpgrade upgrade={upgrade} />
      <UpgradeKey fingerprint={key} />
      {isUnfinished && (
        <>
          <DialogButton
            title="Retry the upgrade"
            action={{ name: 'Retry', run: () => api.post('/kith/upgrade/retries') }}
          >
            <p>The remaining hosts try the same package again, without waiting for hosts that are down.</p>
          </DialogButton>
          <DialogButton
            title="Stop the upgrade"
            action={{ name: 'Stop', run: () => api.delete('/kith/upgrade') }}
          >
            <p>A host that is switching finishes. All other hosts keep the version that they run.</p>
          </DialogButton>
        </>
      )}
    </>
  );
}
