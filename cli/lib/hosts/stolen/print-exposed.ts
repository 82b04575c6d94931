import { unfinishedNote } from '../../../../src/api/hosts/describe-theft.ts';
import type { TheftsResource } from '../../../../src/api/hosts/thefts.ts';
import { onOneLine } from '../../../../src/lib/text/visible-text.ts';
import type { Screen } from '../../print/screen.ts';

const HEADINGS = [
  ['kith', 'Secrets that Kith has yet to replace'],
  ['owner', 'Secrets that only you can change'],
] as const;

export function printExposed(screen: Screen, thefts: TheftsResource): void {
  if (screen.isJson) return screen.json(thefts);
  if (thefts.hosts.length === 0) return screen.line('No host has been removed as stolen.');
  for (const host of thefts.hosts) {
    const undone = unfinishedNote(host);
    if (undone !== null)
      screen.warn(`${undone}. To finish, repeat \`kith peers:remove ${host.name} --stolen\``);
  }
  if (thefts.secrets.length === 0) return screen.line('Kith knows of no secret that is left to change.');
  for (const [who, heading] of HEADINGS) {
    const secrets = thefts.secrets.filter(({ by }) => by === who);
    if (secrets.length > 0) screen.heading(heading);
    for (const [hint, alike] of Map.groupBy(secrets, (each) => each.hint))
      screen.lines([...alike.map(({ id, name }) => `${id}  ${onOneLine(name)}`), `  ${hint}`, '']);
  }
  if (thefts.secrets.some(({ by }) => by === 'owner'))
    screen.line(
      '`kith exposed` shows what is left. If an entry is already handled or is not secret, run `kith exposed:dismiss ID`.',
    );
}
