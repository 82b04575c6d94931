import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { EDIT_BYTES_MAX, type FileEntryResource } from '../../src/api/files/file-types.ts';
import { childPath, decodeRaw, encodeRaw, rawOf, shownOf } from '../../src/api/files/raw-path.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { Download } from '../data/download.tsx';
import { api } from '../lib/api.ts';
import { Time } from '../parts/basics.tsx';
import { Opener } from '../parts/dialog.tsx';
import { Loaded } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { DeleteEntry, type EntryChange, LastChange, RenameEntry } from './change-entry.tsx';
import { Editor } from './editor.tsx';
import { SearchBox, SearchResults } from './file-search.tsx';
import { contentPath, filesLink, type Place } from './links.ts';
import { mayRestore, RestoreFiles } from './restore-files.tsx';
import { Upload } from './upload.tsx';
import { useOnce } from './use-once.ts';
import { useSearch } from './use-search.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

type Props = Place & { readonly apps: readonly AppOverview[] };
type Changing = { readonly onChange: (change?: EntryChange) => void };

const NOTES = { folder: '', file: '', link: ' (link)', other: ' (special file)' } as const;

export function Folder(props: Props): VNode {
  const { source, path } = props;
  const [search, setSearch] = useSearch();
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [changes, setChanges] = useState(0);
  const [restores, setRestores] = useState(0);
  const [last, setLast] = useState<EntryChange>();
  function onChange(change?: EntryChange): void {
    setLast(change);
    setChanges((count) => count + 1);
  }
  const query = `path=${encodeRaw(path)}&search=${encodeRaw(rawOf(search))}&after=${cursors.at(-1) ?? ''}`;
  const folder = useOnce(`${query} ${changes} ${restores}`, (options) =>
    api.get(`/kith/file-sources/${source.id}/entries?${query}`, options),
  );
  const pathOf = ({ id }: FileEntryResource): string => childPath(path, decodeRaw(id));
  function find(name: string): void {
    setSearch(name);
    setCursors([]);
    onChange();
  }
  return (
    <section class="stack files" aria-label="Files">
      <Trail source={source} path={path} />
      <div class="row spread">
        <SearchBox name={search} onSearch={find} />
        <div class="row">
          {mayWrite(props) && <Upload source={source} path={path} onChange={onChange} />}
          <DownloadEntry
            source={source}
            path={path}
            name="all files in this folder"
            label="Download all"
            isFolder
          />
          {mayRestore(props) && source.kind !== 'replaced' && (
            <RestoreFiles {...props} name="all files in this folder" label="Restore all" isFolder />
          )}
        </div>
      </div>
      <Loaded from={folder}>
        {({ entries, total, next }) => (
          <>
            <Table
              rows={entries}
              isCompact
              empty={search === '' ? 'This folder is empty.' : 'No name in this folder contains that.'}
              columns={{
                Name: (entry) => (
                  <>
                    {entry.type === 'folder' ? (
                      <a href={filesLink(source.id, pathOf(entry))}>{entry.name}/</a>
                    ) : (
                      <bdi>{entry.name}</bdi>
                    )}
                    <span class="muted">{NOTES[entry.type]}</span>
                  </>
                ),
                Size: ({ bytes }) => bytes !== null && formatSize(bytes),
                Changed: ({ modified_at: at }) => at !== null && <Time at={at} />,
                Actions: (entry) => (
                  <Actions {...props} path={pathOf(entry)} entry={entry} onChange={onChange} />
                ),
              }}
            />
            {(next !== null || cursors.length > 0) && (
              <div class="row end">
                <span class="muted">
                  Page {cursors.length + 1} · {total.toLocaleString()} entries
                </span>
                {cursors.length > 0 && (
                  <button onClick={() => setCursors(cursors.slice(0, -1))}>Previous</button>
                )}
                {next !== null && (
                  <button onClick={() => setCursors([...new Set([...cursors, next])])}>Next</button>
                )}
              </div>
            )}
          </>
        )}
      </Loaded>
      {search !== '' && source.kind === 'volume' && !source.database_server && (
        <>
          <h2>In all folders and backups</h2>
          <SearchResults
            key={changes}
            app={source.app.id}
            apps={props.apps}
            name={search}
            onRestored={() => setRestores((count) => count + 1)}
          />
        </>
      )}
      {last !== undefined && <LastChange change={last} onChange={onChange} />}
    </section>
  );
}

function Trail({ source, path }: Place): VNode | null {
  if (path === '') return null;
  const names = path.split('/');
  return (
    <nav aria-label="Path">
      <a href={filesLink(source.id)}>{source.volume}</a>
      {names.map((name, at) => (
        <>
          {' / '}
          {at === names.length - 1 ? (
            <b>{shownOf(name)}</b>
          ) : (
            <a href={filesLink(source.id, names.slice(0, at + 1).join('/'))}>{shownOf(name)}</a>
          )}
        </>
      ))}
    </nav>
  );
}

function Actions({
  entry,
  onChange,
  ...props
}: Props & Changing & { readonly entry: FileEntryResource }): VNode {
  const { name, type, bytes } = entry;
  const verb = mayWrite(props) ? 'Edit' : 'View';
  const isFolder = type === 'folder';
  return (
    <>
      {type === 'file' && (bytes ?? 0) <= EDIT_BYTES_MAX && (
        <Opener label={verb} title={`${verb} ${name}`}>
          {(opened) => <Editor {...props} {...opened} isReadOnly={!mayWrite(props)} onChange={onChange} />}
        </Opener>
      )}
      {(isFolder || type === 'file') && (
        <DownloadEntry {...props} name={name} label="Download" isFolder={isFolder} />
      )}
      {mayWrite(props) && <RenameEntry {...props} onChange={onChange} />}
      {mayWrite(props) && <DeleteEntry {...props} isFolder={isFolder} onChange={onChange} />}
      {mayRestore(props) && <RestoreFiles {...props} name={name} label="Restore" isFolder={isFolder} />}
    </>
  );
}

function DownloadEntry(
  props: Place & { readonly name: string; readonly label: string; readonly isFolder: boolean },
): VNode {
  const { source, name, label, isFolder } = props;
  return (
    // The response has the real name.
    <Download label={label} title={`Download ${name}`} path={contentPath(props)} fileName="file">
      <p>
        {isFolder
          ? 'You get the folder as one .tar.zst archive.'
          : 'Your browser saves the file without opening it.'}
        {source.kind === 'volume' &&
          ' A running app may change it meanwhile, so take a database from a backup instead.'}
      </p>
    </Download>
  );
}

function mayWrite({ source, apps }: Props): boolean {
  return (
    source.kind === 'volume' &&
    !source.database_server &&
    apps.some(({ id, may }) => id === source.app.id && may.run_commands)
  );
}
