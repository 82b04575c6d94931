import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { RecoveryResource } from '../../src/api/data/backup.ts';
import type { RecoveryPreviewResource } from '../../src/api/data/copy.ts';
import { promotionWarnings } from '../../src/api/servers/describe-server.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { type Option, Select, optionalOf } from '../parts/fields.tsx';
import { Loaded, Notes, Warnings } from '../parts/notice.tsx';
import { HostSelect } from './host-select.tsx';
import { WHILE_COPYING } from './limits.ts';
import { consentIn, EvidenceDialog } from '../hosts/evidence-dialog.tsx';
import { formatMoment } from '../lib/format.ts';
import { RunningRestores } from './running-restores.tsx';

/** Both are names. */
type Props = { readonly app: string; readonly volume: string };

const ONLY_FILES =
  'This affects all databases of the server. Neither a follower nor newer backups of single databases are used';

/** Continues a volume whose host is dead from its follower, live copy or a backup. */
export function Recover({ isHidden = false, ...props }: Props & { readonly isHidden?: boolean }): VNode {
  return (
    <Opener label="Recover" title={`Recover ${props.volume}`} isHidden={isHidden}>
      {(opened) => <RecoverDialog {...props} {...opened} />}
    </Opener>
  );
}

function RecoverDialog({ app, volume, ...opened }: Props & Opened): VNode {
  const path = `/kith/apps/${app}/volumes/${volume}/recover` as const;
  const [backup, setBackup] = useState('');
  const newest = useResource(path, { everyMs: null });
  const chosen = useResource(backup === '' ? null : `${path}?backup=${backup}`, { everyMs: null });
  const servers = useResource(`/kith/apps/${app}/servers`, { everyMs: null });
  if (newest.data === null || servers.data === null)
    return (
      <Dialog {...opened}>
        <Loaded<unknown> from={newest.data === null ? newest : servers}>{() => null}</Loaded>
      </Dialog>
    );
  const run = (form: FormData): Promise<RecoveryResource> =>
    api.post(
      path,
      { peer: optionalOf(form, 'peer'), backup: backup || undefined, ...consentIn(form) },
      WHILE_COPYING,
    );
  const result = ({ notes }: RecoveryResource): VNode => (
    <Notes outcome={`Recovered ${volume} of ${app}.`} notes={notes} />
  );
  const preview = backup === '' ? newest : chosen;
  // Nobody should agree before the losses are shown.
  const action = preview.data === null ? undefined : { name: 'Recover', run, result, confirm: volume };
  const isServer = servers.data.some((server) => server.app.name === app);
  const warnings = backup === '' ? promotionWarnings(app, servers.data) : isServer ? [ONLY_FILES] : [];
  const isBegun = newest.data.unfinished;
  return (
    <EvidenceDialog
      {...opened}
      evidence={`/kith/apps/${app}/volumes/${volume}/evidence?step=takeover`}
      action={action}
    >
      <p>
        {isBegun
          ? `This finishes the recovery of ${app}, and opens its databases.`
          : `This continues the volume ${volume} of ${app} on another host, from a copy. Later writes are lost. If you can start its host again, do that instead.`}
      </p>
      <Select label="From" name="backup" options={sourcesOf(newest.data)} onChange={setBackup} />
      <Loaded from={preview}>{({ losses }) => <Warnings messages={[...warnings, ...losses]} />}</Loaded>
      {!isBegun && <HostSelect none="Let Kith choose" />}
      <RunningRestores app={app} />
    </EvidenceDialog>
  );
}

function sourcesOf({ backups, unfinished }: RecoveryPreviewResource): readonly Option[] {
  return [
    { value: '', label: 'The newest copy' },
    ...(unfinished ? [{ value: 'none', label: 'Only the data restored so far' }] : []),
    ...backups.map(({ id, created_at: at, location, status }) => ({
      value: id,
      label: `${at === null ? id : formatMoment(at)}, ${location}${status === 'partial' ? ' (partial)' : ''}`,
    })),
  ];
}
