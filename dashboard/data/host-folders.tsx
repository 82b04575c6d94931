import type { VNode } from 'preact';
import type { FolderResource } from '../../src/api/data/folder.ts';
import { restoreProgress } from '../../src/api/data/folder-words.ts';
import { stateText } from '../../src/lib/reports/folder-state-text.ts';
import { filesLink } from '../files/links.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { RelativeTime, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Changed, Notice } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { WHILE_COPYING } from './limits.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

/** With `app`, only the folders that it mounts. */
export function HostFolders({ app }: { readonly app?: string }): VNode | null {
  const all = useResource('/kith/folders').data ?? [];
  const folders = all.filter(({ apps }) => app === undefined || apps.some(({ id }) => id === app));
  if (folders.length === 0) return null;
  return (
    <Section title="Host folders">
      {mayAdminister() &&
        folders.map(
          ({ name, last_backup: last }) => last != null && <RunningRestore key={name} name={name} />,
        )}
      {folders.flatMap(({ name, missing_mounts: missing = [] }) =>
        missing.map((path) => (
          <Notice
            key={`${name}/${path}`}
            tone="warning"
            message={`The last backup of ${name} lacks the mount "${path}". Mount its disk again, or forget it.`}
          />
        )),
      )}
      <Table
        rows={folders.map((folder) => ({ id: folder.name, ...folder }))}
        empty=""
        columns={{
          Folder: ({ name }) => name,
          Hosts: ({ name, hosts, add_command: command }) =>
            hosts.length === 0 ? (
              <>
                None. Run <code>{command ?? `kith folders:add ${name} PATH`}</code>
              </>
            ) : (
              hosts.map(({ peer, path, state }) => (
                <div key={peer.id}>
                  {peer.name}:{path} {stateText(state)}
                </div>
              ))
            ),
          Backups: ({ backups }) => (backups ? 'on' : 'off'),
          'Last backup': ({ last_backup: last }) =>
            last == null ? 'never' : <RelativeTime at={last.created_at} />,
          Size: ({ last_backup: last }) => last != null && formatSize(last.bytes),
          Actions: (folder) => mayAdminister() && <Actions folder={folder} />,
        }}
      />
    </Section>
  );
}

function RunningRestore({ name }: { readonly name: string }): VNode | null {
  const progress = useResource(`/kith/folders/${name}/restore`, { everyMs: 5_000 }).data;
  if (progress?.running !== true) return null;
  return <Notice tone="info" message={`Restoring ${name}: ${restoreProgress(progress)}`} />;
}

function Actions({
  folder: { name, backups, last_backup: last, missing_mounts: missing = [] },
}: {
  readonly folder: FolderResource;
}): VNode {
  const verb = backups ? 'Turn off' : 'Turn on';
  const run = (): Promise<FolderResource> =>
    api.patch(`/kith/folders/${name}`, { backups: !backups }, WHILE_COPYING);
  const result = ({ backups: isOn, warnings = [] }: FolderResource): VNode => (
    <Changed text={`The backups of ${name} are ${isOn ? 'on' : 'off'}.`} warnings={warnings} />
  );
  return (
    <>
      <DialogButton
        label={`${verb} backups`}
        title={`Backups of ${name}`}
        action={{ name: verb, run, result }}
      >
        <p>
          {backups
            ? 'New backups of the cluster leave the folder out. Those that have it expire as usual.'
            : 'Each backup of the cluster with restic then includes the folder, so its target needs room for it. The first one reads all files.'}
        </p>
      </DialogButton>
      {missing.map((path) => (
        <ForgetMount key={path} name={name} path={path} />
      ))}
      {last != null && (
        <a class="button" href={filesLink(`backup.${last.id}.folder.${name}`)}>
          Browse or restore
        </a>
      )}
    </>
  );
}

function ForgetMount({ name, path }: { readonly name: string; readonly path: string }): VNode {
  const run = (): Promise<FolderResource> => api.post(`/kith/folders/${name}/forgotten-mounts`, { path });
  return (
    <DialogButton
      label={`Forget "${path}"`}
      title={`The mount "${path}" in ${name}`}
      action={{ name: 'Forget', run }}
    >
      <p>
        Do this if you have removed the disk on purpose. The backups that have its files then expire as usual.
        Until then, a restore writes those files into the folder itself.
      </p>
    </DialogButton>
  );
}
