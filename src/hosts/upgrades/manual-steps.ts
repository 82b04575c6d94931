/* Steps that need an admin's judgement, or an app's source. Each names a safeguard of the version that brought it. */
import { liveApps } from '../../api/app.ts';
import { PROVIDER_VAR } from '../../lib/databases/servers.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { appSites } from '../../ledger/rollouts/rollouts.ts';
import { predates } from '../../ledger/settings/fold-settings.ts';
import { hasImage } from '../../deploys/stack/default-stack.ts';
import { runsContainers } from '../../deploys/stack/stack-order.ts';
import { NEWEST_STACK } from '../../stacks.ts';
import { POLICY_STEPS } from './policy-steps.ts';
import { naming } from './step-notes.ts';
import type { Difference, StepSight, UpgradeStep } from './step-types.ts';

export const MANUAL_STEPS = {
  'web-ports': {
    gain: 'Apps also answer on ports 80 and 443, so their addresses need no port',
    cost: 'No other program on any host can use these ports',
    forScripts: "Apps' URLs lose their port. The former URLs keep working",
    docs: 'network/names.md#local-names-and-ports-80-and-443',
    find: ({ view }) =>
      predates(view, 'local-names') && view.webPorts === null
        ? byHand('kith cluster:set web-ports=80,443', null)
        : [],
  },
  'stack-image': {
    gain: `The cluster gets the stack \`${NEWEST_STACK.name}\`, without which \`newest-stack\` has no effect`,
    cost: 'One host downloads about 500 MB, and each host stores 1.5 GB. Existing apps keep their stack',
    forScripts: 'Nothing',
    docs: 'deploys/stack.md#newer-languages',
    find: (sight) => (lacksNewestStack(sight) ? byHand(`kith stack:build ${NEWEST_STACK.name}`, null) : []),
  },
  'site-backups': {
    gain: 'The office backs up its sites, so a replacement box restores its site by itself',
    cost: "Each site sends its data over its uplink, and may take 20 GB of the office's disk",
    forScripts: 'Each site lists one more backup schedule',
    docs: 'sites/office-backups.md',
    find: (sight) => {
      const { view } = sight;
      const note = naming('Backs up', appSites(view));
      const isOpen = predates(view, 'check-releases') && view.protection?.sites === undefined;
      if (!isOpen || note === null) return [];
      // The command would store a policy that is off, which counts as a choice against it.
      if (offersPolicy(sight))
        return [{ state: 'blocked', note: 'First apply or decline the step `protection`' }];
      return byHand('kith protection:set sites=on', note);
    },
  },
  'file-times': {
    gain: "An app's files get the time of their build, so that browsers do not keep an outdated page",
    cost: 'One more deploy of each app. Its next ordinary deploy does the same',
    forScripts: "`Last-Modified` and the ETag of the app's files change",
    docs: 'deploys/builds.md#file-times',
    find: ({ view }) => {
      const note = naming('Run it in the repository of each app', liveApps(view).filter(lacksFileTimes));
      return predates(view, 'heroku-push') && note !== null
        ? byHand('git commit --allow-empty --only -m Rebuild && git push kith HEAD:main', note)
        : [];
    },
  },
} satisfies Readonly<Record<string, UpgradeStep>>;

function byHand(text: string, note: string | null): readonly Difference[] {
  return [{ state: 'manual', note, command: { text, host: 'your computer' } }];
}

function offersPolicy(sight: StepSight): boolean {
  if (sight.view.steps?.get('protection')?.tag === 'declined') return false;
  return POLICY_STEPS.protection.find(sight).some(({ state }) => state !== 'declined');
}

/** `kith doctor` already tells hosts that run processes how to get containers. */
function lacksNewestStack({ view, peers }: StepSight): boolean {
  const hosts = peers.flatMap(({ facts }) => facts ?? []);
  return (
    predates(view, 'newest-stack') &&
    hosts.every(runsContainers) &&
    hosts.some(({ arch }) => !hasImage(view, arch, NEWEST_STACK))
  );
}

/** A site gets its apps' builds from its office. */
function lacksFileTimes(app: App): boolean {
  const slug = currentSlug(app);
  if (slug?.source == null || app.ordered != null || app.config.has(PROVIDER_VAR)) return false;
  return slug.fileTimes === undefined && 'web' in slug.processTypes;
}
