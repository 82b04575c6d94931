import { unfinishedNote } from '../../../api/hosts/describe-theft.ts';
import { theftsResource } from '../../../api/hosts/thefts.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

export function theftProblems(view: View): readonly Problem[] {
  const thefts = theftsResource(view);
  const namesFor = (who: 'kith' | 'owner'): readonly string[] =>
    thefts.secrets.filter(({ by }) => by === who).map(({ name }) => name);
  const [kiths, owners] = [namesFor('kith'), namesFor('owner')];
  return [
    ...thefts.hosts.flatMap((host) => {
      const what = unfinishedNote(host);
      return what === null ? [] : [problem('theft_unfinished', { name: host.name, what })];
    }),
    ...(kiths.length > 0 ? [problem('secrets_not_replaced', { names: kiths })] : []),
    ...(owners.length > 0 ? [problem('secrets_exposed', { names: owners })] : []),
  ];
}
