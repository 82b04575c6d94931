import { HOST_ALARM } from '../alarm-rules.ts';
import type { Given, Kinds } from '../problem-types.ts';
import { listed } from './shared.ts';
import { listSome } from '../../../lib/text/list-some.ts';
import type { Language } from '../../../lib/support/languages.ts';
import { NEWEST_STACK } from '../../../stacks.ts';
import { assertNever } from '../../../step.ts';

/** Days are written as `2027-01-31`. */
export type OldPart =
  | Given<'name' | 'day', { tag: 'stack' }>
  | Given<'app' | 'day', { tag: 'packages' }>
  | Given<'day', { tag: 'kith' }>
  | Given<'version', { tag: 'release' }>
  | Given<'app' | 'name', { tag: 'ended-stack'; isServer: boolean }>
  | Given<'app', { tag: 'language' } & Language>
  | Given<'app', { tag: 'update' }>
  | Given<'app' | 'image', { tag: 'ended-tag' | 'gone-tag' | 'still-tag' }>;

type SystemChanged = Given<'host' | 'from' | 'to', Record<'apps' | 'servers', readonly string[]>>;

/** Of each sort, so that many of one sort cannot hide another. */
const FINDINGS_MAX = 4;

export const AGE_KINDS = {
  software_old: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'software.old', holdMs: 0, isMonthly: true },
    describe: ({ today, parts }: Given<'today', { parts: readonly OldPart[] }>) => ({
      about: today,
      what: 'Some software may lack security fixes',
      detail: [...Map.groupBy(parts, ({ tag }) => tag).values()].map(findingsText).join('. '),
      hint: [...new Set(parts.map((part) => wordsOf(part).step))].join('. '),
    }),
  },
  system_changed: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, from, to, apps, servers }: SystemChanged) => ({
      about: [host, to],
      what: `The system of "${host}" changed from ${from} to ${to}`,
      detail: `That is probably why ${listed([...servers, ...apps])} cannot start there. Without Docker, dynos use the host's languages, libraries and database programs`,
      hint: [
        ...servers
          .slice(0, 1)
          .map(
            (app) => `For a database, install the version that its data needs: see \`kith logs -a ${app}\``,
          ),
        ...apps
          .slice(0, 1)
          .map(
            (app) =>
              `Build each app again on that host: \`kith builds:purge-cache -a ${app}\`, then push a new commit`,
          ),
        'See `kith help docs/deploys/patches.md`',
      ].join('. '),
    }),
  },
} as const satisfies Kinds;

/** Apps with the same finding share a sentence. */
function findingsText(parts: readonly OldPart[]): string {
  const groups = [...Map.groupBy(parts, (part) => wordsOf(part).finding)];
  const appsOf = (group: readonly OldPart[]): string =>
    listSome([...new Set(group.flatMap((part) => ('app' in part ? `"${part.app}"` : [])))]);
  const rest = appsOf(groups.slice(FINDINGS_MAX).flatMap(([, group]) => group));
  return [
    ...groups
      .slice(0, FINDINGS_MAX)
      .map(([finding, group]) => (appsOf(group) === '' ? finding : `${finding} (${appsOf(group)})`)),
    ...(rest === '' ? [] : [`The same goes for the versions in ${rest}`]),
  ].join('. ');
}

function wordsOf(part: OldPart): Given<'finding' | 'step'> {
  const newTag =
    'For an old tag, run `kith updates:apply -a APP` after upgrading Kith if it is from the catalogue, or else `kith deploy IMAGE -a APP`';
  switch (part.tag) {
    case 'stack':
      return {
        finding: `The stack ${part.name} has had no update since ${part.day}`,
        step: 'Update the stack with `kith stack:update`',
      };
    case 'packages':
      return {
        finding: `A database server's packages have had no update since ${part.day}`,
        step: 'Fetch them with `kith providers:run kith-mysql --rebuild`, which may restart the server',
      };
    case 'kith':
      return {
        finding: `This version of Kith is from ${part.day}`,
        step: 'Install a newer Kith with `kith upgrade`',
      };
    case 'release':
      return {
        finding: `Kith ${part.version} is available`,
        step: 'Install a newer Kith with `kith upgrade`',
      };
    case 'ended-stack':
      return {
        finding: `Debian no longer supports the stack ${part.name}`,
        step:
          part.name === NEWEST_STACK.name
            ? 'A newer stack comes with a newer Kith'
            : part.isServer
              ? 'To move a database server to a newer stack, see `kith help docs/data/addons.md`'
              : `Run \`kith stack:set ${NEWEST_STACK.name} -a APP\` and push again`,
      };
    case 'language':
      return {
        finding: `${part.name} ${part.version} has reached its end`,
        step: `Choose a newer ${part.name} in ${part.file} and push again`,
      };
    case 'update':
      return { finding: 'Updates are waiting', step: 'Apply an update with `kith updates:apply -a APP`' };
    case 'ended-tag':
      return { finding: `The tag ${part.image} has reached its end`, step: newTag };
    case 'gone-tag':
      return { finding: `The tag ${part.image} is no longer in its registry`, step: newTag };
    case 'still-tag':
      return { finding: `The tag ${part.image} has had no new image for a year`, step: newTag };
    default:
      return assertNever(part);
  }
}
