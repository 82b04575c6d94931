/* Database servers that an app runs from an image, as the services of Compose projects do. */
import type { VNode } from 'preact';
import type { AppRef } from '../../src/api/app.ts';
import type { CopyResource } from '../../src/api/data/copy.ts';
import type { ImageServerResource } from '../../src/api/data/image-server.ts';
import { ENGINES } from '../../src/lib/databases/engines.ts';
import type { AppProps } from '../app/props.ts';
import { useResource } from '../lib/resource.ts';
import { Card } from './card.tsx';
import { Download, today } from './download.tsx';
import { LoadImageDump } from './load-dump.tsx';

export function ImageServerCard({ app, server }: AppProps & { readonly server: ImageServerResource }): VNode {
  const { process_type: type, engine, volume, dyno } = server;
  return (
    <Card
      name={`${ENGINES[engine].title} server of this app`}
      state={dyno === null ? 'down' : 'up'}
      facts={{ 'Process type': type, Volume: volume?.name ?? 'none' }}
    >
      {dyno !== null && app.may.download_database && (
        <Download
          title={`Download the database of ${app.name}`}
          path={`/kith/apps/${app.id}/database-servers/${type}/dump`}
          fileName={`${app.name}-${today()}.sql`}
        >
          <p>You get the current data as SQL. The server keeps running.</p>
        </Download>
      )}
      {dyno !== null && app.may.restore_data && <LoadImageDump app={app} server={server} />}
    </Card>
  );
}

/** Null unless the backup is of such a server's volume. */
export function DownloadSql({
  copy,
  app,
}: {
  readonly copy: CopyResource;
  readonly app: AppRef;
}): VNode | null {
  const servers = useResource(`/kith/apps/${app.id}/database-servers`, { everyMs: null }).data ?? [];
  if (!servers.some(({ volume }) => volume?.name === copy.subject_name)) return null;
  return (
    <Download
      label="Download as SQL"
      title={`Download backup ${copy.id} as SQL`}
      path={`/kith/copies/${copy.id}/sql`}
      fileName={`kith-${app.name}-${copy.id}.sql`}
    >
      <p>
        Kith starts a temporary server on the backup, which can take a few minutes. The file is not encrypted.
      </p>
    </Download>
  );
}
