import type { VNode } from 'preact';
import { describeLostCopies, describeReplacement } from '../../src/api/hosts/describe-removal.ts';
import { recoverHost, volumesToRecover } from '../../src/api/hosts/recover-host.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { promotionWarnings } from '../../src/api/servers/describe-server.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { api, ApiError } from '../lib/api.ts';
import { optionalOf, Select } from '../parts/fields.tsx';
import { InputError } from '../parts/form.tsx';
import { useResource } from '../lib/resource.ts';
import { Loaded, Warnings } from '../parts/notice.tsx';
import type { HostProps, HostsProps } from './props.ts';
import { removeHost } from './remove.tsx';
import { consentIn, EvidenceButton } from './evidence-dialog.tsx';
import type { Consent } from '../../src/api/hosts/evidence.ts';

export function Replace({ peer, peers }: HostProps & HostsProps): VNode {
  const heirs = peers
    .filter(({ state }) => state === 'alive')
    .map(({ id, name }) => ({ value: id, label: name }));
  return (
    <EvidenceButton
      evidence={`/kith/peers/${peer.id}/evidence?step=removal`}
      title={`Replace ${peer.name}`}
      action={{
        name: 'Replace',
        confirm: peer.name,
        run: (form) => replace(peer, optionalOf(form, 'heir'), consentIn(form)),
      }}
    >
      <p>{describeReplacement(peer.name)}. If you can start the host again, do that instead.</p>
      {peer.volumes.map(({ app, name }) => (
        <RecoveryLosses key={`${app}/${name}`} app={app} volume={name} />
      ))}
      <Warnings messages={describeLostCopies(peer)} />
      {heirs.length > 1 && (
        <Select
          label="Restore backups on"
          name="heir"
          options={[{ value: '', label: 'Any host' }, ...heirs]}
        />
      )}
      <p class="muted">Keep this page open. If it closes, replace the host again to finish.</p>
    </EvidenceButton>
  );
}

function RecoveryLosses({ app, volume }: { readonly app: string; readonly volume: string }): VNode {
  const preview = useResource(`/kith/apps/${app}/volumes/${volume}/recover`, { everyMs: null });
  const servers = useResource(`/kith/apps/${app}/servers`, { everyMs: null });
  return (
    <>
      <b>
        {volume} of {app}
      </b>
      <Loaded from={servers}>{(all) => <Warnings messages={promotionWarnings(app, all)} />}</Loaded>
      <Loaded from={preview}>
        {({ losses, obstacle }) => <Warnings messages={losses.concat(obstacle ?? [])} />}
      </Loaded>
    </>
  );
}

async function replace({ id }: PeerResource, heir: string | undefined, consent: Consent): Promise<void> {
  const peer = await api.get(`/kith/peers/${id}`);
  if (peer.state === 'alive') throw new InputError(`Cannot replace "${peer.name}": it is alive again`);
  const { notes, failures } = await recoverHost(
    volumesToRecover(peer),
    ({ app, name }) =>
      api.post(
        `/kith/apps/${app}/volumes/${name}/recover`,
        { peer: heir, replaces: id, ...consent },
        WHILE_COPYING,
      ),
    (error) => error instanceof ApiError,
  );
  const reasons = [...new Set(failures.map(({ error }) => error.message))].join('. ');
  if (failures.length > 0)
    throw new InputError(`"${peer.name}" was not removed. ${reasons}`, failures[0]?.error.hint);
  await removeHost(peer, { force: false, notes, ...consent });
}
