import type { ComponentChildren, VNode } from 'preact';
import type { History, Resource } from '../lib/resource.ts';
import { Empty } from './basics.tsx';
import { Loaded } from './notice.tsx';

type Layout<T> = {
  /** Cells by heading. The heading `Actions` is only for screen readers. */
  readonly columns: Readonly<Record<string, (row: T) => ComponentChildren>>;
  readonly empty: string;
  /** On a phone, puts the cells of a row side by side. The first cell has no label. */
  readonly isCompact?: boolean;
};
type Row = { readonly id: string };

/** On a phone, each row becomes a list of labelled values. */
export function Table<T extends Row>({
  rows,
  columns,
  empty,
  isCompact = false,
}: Layout<T> & { readonly rows: readonly T[] }): VNode {
  if (rows.length === 0) return <Empty text={empty} />;
  const cells = Object.entries(columns);
  return (
    <table class={isCompact ? 'compact' : undefined}>
      <thead>
        <tr>
          {cells.map(([name]) => (
            <th scope="col">
              <span class={name === 'Actions' ? 'unseen' : ''}>{name}</span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.id}>
            {cells.map(([name, cell]) => (
              <td data-label={name}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** A table of a list from the API. */
export function List<T extends Row>({
  from,
  ...layout
}: Layout<T> & { readonly from: Resource<readonly T[]> | History<T> }): VNode {
  return (
    <>
      <Loaded from={from}>{(rows) => <Table rows={rows} {...layout} />}</Loaded>
      {from.hasMore && 'showMore' in from && (
        <button class="more" onClick={from.showMore}>
          Show older
        </button>
      )}
    </>
  );
}
