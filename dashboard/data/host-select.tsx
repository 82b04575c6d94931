import type { VNode } from 'preact';
import { useResource } from '../lib/resource.ts';
import { Select } from '../parts/fields.tsx';
import { Loaded } from '../parts/notice.tsx';

type Props = {
  /** The label of a first choice that names no host. */
  readonly none?: string;
  /** The id of the host that has the data. It is offered last, or with `isOther` not at all. */
  readonly holder?: string | undefined;
  readonly isOther?: boolean;
};

/** The field `peer`: the id of a live host. */
export function HostSelect({ none, holder, isOther = false }: Props): VNode {
  const overview = useResource('/kith/overview', { everyMs: null });
  return (
    <Loaded from={overview}>
      {({ peers }) => {
        const last = holder ?? peers.find(({ self }) => self)?.id;
        const hosts = peers
          .filter(({ id, state }) => state === 'alive' && !(isOther && id === holder))
          .toSorted((a, b) => Number(a.id === last) - Number(b.id === last))
          .map(({ id, name }) => ({ value: id, label: id === holder ? `${name} (has the data)` : name }));
        const options = none === undefined ? hosts : [{ value: '', label: none }, ...hosts];
        return <Select label="Host" name="peer" options={options} />;
      }}
    </Loaded>
  );
}
