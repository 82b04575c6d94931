import type { VNode } from 'preact';
import { decodeRaw } from '../../src/api/files/raw-path.ts';
import { useResource } from '../lib/resource.ts';
import { appLink } from '../lib/route.ts';
import { Title } from '../parts/basics.tsx';
import { Loaded, Notice } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';
import { Folder } from './folder.tsx';
import { kindOf, Sources } from './sources.tsx';
import { formatMoment } from '../lib/format.ts';

/** `#/files`, or `#/files/SOURCE/PATH` with the slashes of the path encoded. */
export function FilesPage({ route, overview }: PageProps): VNode {
  const found = useResource(route.name === '' ? null : `/kith/file-sources/${route.name}`, { everyMs: null });
  if (route.name === '')
    return (
      <>
        <Title text="Files" />
        <Sources overview={overview} />
      </>
    );
  return (
    <Loaded from={found}>
      {(source) => (
        <>
          <div>
            <div class="row">
              {source.host_folder === undefined ? (
                <a class="crumb" href={source.app.destroyed ? '#/files' : appLink(source.app.name, 'files')}>
                  {source.app.name}
                </a>
              ) : (
                <a class="crumb" href="#/data">
                  Host folders
                </a>
              )}
              <Title text={source.volume} />
            </div>
            <p class="muted">
              {kindOf(source)} · {source.location}
              {source.created_at !== null && ` · ${formatMoment(source.created_at)}`}
            </p>
          </div>
          {source.missing_mounts?.map((path) => (
            <Notice
              key={path}
              tone="warning"
              message={`This backup lacks the files of the mount "${path}". An older one may have them.`}
            />
          ))}
          <Folder key={route.tab} source={source} path={decodeRaw(route.tab)} apps={overview.apps} />
        </>
      )}
    </Loaded>
  );
}
