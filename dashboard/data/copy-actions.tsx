import { ENGINES } from '../../src/lib/databases/engines.ts';
import type { VNode } from 'preact';
import type { CopyResource } from '../../src/api/data/copy.ts';
import { deletionOf } from '../../src/api/data/copy-deletion.ts';
import type { OtherCopyResource } from '../../src/api/data/other-copy-types.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { filesLink } from '../files/links.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { List } from '../parts/table.tsx';
import { FormerProject } from '../projects/former-project.tsx';
import { RollBack } from '../updates/way-back.tsx';
import { Download } from './download.tsx';
import { DownloadSql } from './image-servers.tsx';
import { WHILE_COPYING } from './limits.ts';
import { FromTrash, OpenKept, PutBack, WholeVolume } from './restore-other.tsx';
import { Restore } from './restore.tsx';
import { useTrash } from '../trash/destroyed-apps.tsx';
import { RestoreApp } from '../trash/restore-app.tsx';
import { plainWords } from '../lib/plain-words.ts';

type Props<Copy> = { readonly copy: Copy; readonly apps: readonly AppOverview[] };

const EXTENSIONS = { cluster: 'tar', database: 'dump', volume: 'tar.zst' } as const;

export function BackupActions({
  copy,
  apps,
  isSealed,
  isOfPolicy,
}: Props<CopyResource> & { readonly isSealed: boolean; readonly isOfPolicy: boolean }): VNode | null {
  const { id, kind, type, subject } = copy;
  const owner = apps.find((each) => each.id === copy.app?.id);
  const isAppsOwn =
    owner !== undefined && (kind === 'manual' || kind === 'trash' || (isOfPolicy && type === 'volume'));
  if (!(isAppsOwn ? owner.may.restore_data : mayAdminister()))
    return kind === 'trash' && owner === undefined ? <FromTrash copy={copy} apps={apps} /> : null;
  return (
    <>
      {kind === 'trash' ? (
        <FromTrash copy={copy} apps={apps} />
      ) : (
        (type === 'cluster' || owner !== undefined) && <Restore copy={copy} />
      )}
      {type === 'volume' && <Browse source={`backup.${id}`} />}
      {type === 'cluster' && (
        <DialogButton label="Browse" title={`Browse backup ${id}`}>
          <VolumesIn backup={id} />
        </DialogButton>
      )}
      {type === 'volume' && copy.app !== null && owner === undefined && <FormerProject app={copy.app} />}
      <Download
        title={`Download backup ${id}`}
        path={`/kith/copies/${id}/file`}
        fileName={`kith-${copy.app?.name ?? type}-${id}.${copy.dump_ending ?? EXTENSIONS[type]}${isSealed ? '.age' : ''}`}
      >
        <p>
          This is a backup of {plainWords(subject)}.{' '}
          {isSealed ? "It opens only with its schedule's passphrase." : 'The file is not encrypted.'}
        </p>
      </Download>
      {type === 'volume' && owner !== undefined && <DownloadSql copy={copy} app={owner} />}
      <Delete title={`Delete backup ${id}`} copy={copy} />
    </>
  );
}

export function OtherActions({ copy, apps }: Props<OtherCopyResource>): VNode {
  const {
    id,
    kind,
    source,
    subject,
    apps: [app],
  } = copy;
  const owner = apps.find((each) => each.id === app?.id);
  return (
    <>
      <RestoreOther copy={copy} apps={apps} />
      {source !== null && copy.uncopied !== true && <Browse source={source} />}
      {source !== null && copy.paths === null && app?.destroyed === true && <FormerProject app={app} />}
      {((kind === 'disk' && source === null) ||
        (kind === 'dump' && owner?.may.download_database === true)) && (
        <Download
          title={`Download copy ${id}`}
          path={`/kith/copies/${id}/file`}
          fileName={`kith-${app?.name ?? 'copy'}-${id}.${copy.dump_ending ?? EXTENSIONS[kind === 'dump' ? 'database' : 'volume']}`}
        >
          <p>This is a copy of {plainWords(subject)}. The file is not encrypted.</p>
        </Download>
      )}
      {(kind !== 'dump' || copy.replaced === true) && <Delete title={`Delete copy ${id}`} copy={copy} />}
    </>
  );
}

function RestoreOther({ copy, apps }: Props<OtherCopyResource>): VNode | null {
  const { id, kind, source, engine, paths, created_at: at } = copy;
  const owner = apps.find((each) => copy.apps.some((app) => app.id === each.id));
  if (kind === 'app') return <RestoreDestroyed id={id} />;
  if (engine !== null)
    return mayAdminister() ? <OpenKept copy={copy} service={ENGINES[engine].provider} /> : null;
  if (copy.dyno !== undefined)
    return owner?.may.restore_data === true && (paths?.length !== 0 || copy.uncopied === true) ? (
      <PutBack copy={copy} app={owner.name} />
    ) : null;
  if (source !== null && paths === null) return <WholeVolume copy={copy} apps={apps} />;
  if (owner?.may.restore_data !== true) return null;
  if (kind === 'point') return <RollBack app={owner} point={{ id, created_at: at ?? '' }} />;
  return kind === 'dump' || (source !== null && paths?.length !== 0) ? (
    <PutBack copy={copy} app={owner.name} />
  ) : null;
}

function RestoreDestroyed({ id }: { readonly id: string }): VNode | undefined {
  const entry = useTrash().find((each) => each.id.startsWith(id));
  return entry && <RestoreApp entry={entry} />;
}

function Browse({ source }: { readonly source: string }): VNode {
  return (
    <a class="button" href={filesLink(source)}>
      Browse
    </a>
  );
}

function VolumesIn({ backup }: { readonly backup: string }): VNode {
  const found = useResource('/kith/file-sources', { everyMs: null });
  return (
    <List
      from={{
        ...found,
        data: found.data?.sources.filter(({ id }) => id.startsWith(`backup.${backup}.`)) ?? null,
      }}
      empty="This backup has no volumes."
      isCompact
      columns={{
        Volume: ({ id, app, volume, host_folder: folder }) => (
          <a href={filesLink(id)}>
            {folder === undefined ? `${app.name} / ${volume}` : `Host folder ${folder}`}
          </a>
        ),
      }}
    />
  );
}

function Delete({
  copy,
  title,
}: {
  readonly copy: CopyResource | OtherCopyResource;
  readonly title: string;
}): VNode | null {
  if (!mayAdminister()) return null;
  const { path, warning } = deletionOf(copy);
  const run = (): Promise<unknown> => api.delete(path, {}, WHILE_COPYING);
  return (
    <DialogButton title={title} action={{ name: 'Delete', run, confirm: copy.id.slice(0, 8) }}>
      <p>{plainWords(warning)}.</p>
    </DialogButton>
  );
}
