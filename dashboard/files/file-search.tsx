import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import {
  type FileSearchResource,
  type FoundFileResource,
  SEARCH_SECONDS,
} from '../../src/api/files/file-types.ts';
import { volumeKey } from '../../src/api/files/file-versions.ts';
import { decodeRaw, encodeRaw, rawOf, splitPath } from '../../src/api/files/raw-path.ts';
import { FILE_STATES, searchSummary, sourceText } from '../../src/api/files/search-words.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { api } from '../lib/api.ts';
import { formatMoment } from '../lib/format.ts';
import { Time } from '../parts/basics.tsx';
import { textOf } from '../parts/fields.tsx';
import { Failure, Notice } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import { filesLink } from './links.ts';
import { mayRestore, RestoreFiles } from './restore-files.tsx';
import { useOnce } from './use-once.ts';
import { useSearch } from './use-search.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

type Scope = {
  /** Absent for all apps. */
  readonly app?: string | undefined;
  readonly apps: readonly AppOverview[];
};

export function FileSearch(scope: Scope): VNode {
  const [name, setName] = useSearch();
  const [count, setCount] = useState(0);
  function find(wanted: string): void {
    setName(wanted);
    setCount(count + 1);
  }
  return (
    <section class="stack files" aria-label="Find a file">
      <h2>Find a file</h2>
      <SearchBox name={name} onSearch={find} />
      {name === '' ? (
        <p class="muted">Also finds deleted files, in all folders, backups and the trash.</p>
      ) : (
        <SearchResults key={count} {...scope} name={name} />
      )}
    </section>
  );
}

export function SearchBox({
  name,
  onSearch,
}: {
  readonly name: string;
  readonly onSearch: (name: string) => void;
}): VNode {
  function submit(event: Event): void {
    event.preventDefault();
    onSearch(textOf(new FormData(event.target as HTMLFormElement), 'search'));
  }
  return (
    <form class="row" role="search" onSubmit={submit}>
      <input
        type="search"
        name="search"
        defaultValue={name}
        aria-label="File name"
        placeholder="File name"
        autocapitalize="off"
      />
      <button>Search</button>
    </form>
  );
}

type Asked = Scope & { readonly name: string; readonly onRestored?: () => void };

export function SearchResults(asked: Asked): VNode {
  const [isLong, setLong] = useState(false);
  return <Results key={isLong} {...asked} onLonger={isLong ? null : () => setLong(true)} />;
}

function Results({
  app,
  apps,
  name,
  onRestored,
  onLonger,
}: Asked & { readonly onLonger: (() => void) | null }): VNode {
  const seconds = onLonger === null ? SEARCH_SECONDS.long : SEARCH_SECONDS.usual;
  const query = `name=${encodeRaw(rawOf(name))}&seconds=${seconds}${app === undefined ? '' : `&app=${app}`}`;
  const { data, error } = useOnce(query, (options) => api.get(`/kith/file-search?${query}`, options));
  // Another search would take long, and remove the row whose dialog is open.
  const [restored, setRestored] = useState<readonly FoundFileResource[]>([]);
  if (error !== null) return <Failure error={error} />;
  if (data === null) return <p role="status">Searching all folders, backups and the trash…</p>;
  return (
    <>
      <p role="status">{searchSummary(data, name)}</p>
      <Gaps unsearched={data.unsearched} onLonger={onLonger} />
      {data.total > 0 && (
        <Table
          rows={data.files.map((file) => ({ id: `${file.source.id}/${file.id}`, file }))}
          isCompact
          empty=""
          columns={{
            Name: ({ file }) => <Name {...file} state={stateAfter(restored, file)} />,
            Size: ({ file }) => file.bytes !== null && formatSize(file.bytes),
            Changed: ({ file }) => file.modified_at !== null && <Time at={file.modified_at} />,
            In: ({ file: { source, id } }) => (
              <a href={filesLink(source.id, splitPath(decodeRaw(id)).parent)}>
                {sourceText(source, formatMoment)}
              </a>
            ),
            Actions: ({ file }) => {
              const place = { source: file.source, path: decodeRaw(file.id), apps };
              return (
                mayRestore(place) && (
                  <RestoreFiles
                    {...place}
                    name={file.name}
                    label="Restore"
                    isFolder={file.type === 'folder'}
                    onRestored={() => {
                      setRestored((earlier) => [file, ...earlier]);
                      onRestored?.();
                    }}
                  />
                )
              );
            },
          }}
        />
      )}
    </>
  );
}

function Name({ name, type, state }: FoundFileResource): VNode {
  return (
    <>
      <bdi>{type === 'folder' ? `${name}/` : name}</bdi>{' '}
      <span class={`badge ${state === 'missing' ? 'warning' : 'info'}`}>{FILE_STATES[state]}</span>
    </>
  );
}

function Gaps({
  unsearched,
  onLonger,
}: Pick<FileSearchResource, 'unsearched'> & { readonly onLonger: (() => void) | null }): VNode {
  const messages = [...new Set(unsearched.map(({ message }) => message))];
  return (
    <>
      {messages.map((message) => {
        const gaps = unsearched.filter((each) => each.message === message);
        const sources = gaps.flatMap(({ source }) => source ?? []);
        return (
          <Notice tone="warning" message={message}>
            {sources.length > 0 && (
              <details>
                <summary>{sources.length} not fully searched</summary>
                {sources.map((source) => (
                  <p>
                    <a href={filesLink(source.id)}>{sourceText(source, formatMoment)}</a>
                  </p>
                ))}
              </details>
            )}
            {gaps[0]?.cause === 'timeout' && onLonger !== null && (
              <button onClick={onLonger}>Search for up to {SEARCH_SECONDS.long / 60} minutes</button>
            )}
          </Notice>
        );
      })}
    </>
  );
}

/** @param restored newest first */
function stateAfter(
  restored: readonly FoundFileResource[],
  file: FoundFileResource,
): FoundFileResource['state'] {
  const last = restored.find(
    ({ id, source }) =>
      volumeKey(source) === volumeKey(file.source) && `${file.id}%2F`.startsWith(`${id}%2F`),
  );
  if (last === undefined) return file.state;
  if (last.source.id === file.source.id) return 'current';
  return last.id === file.id ? 'changed' : 'unknown';
}
