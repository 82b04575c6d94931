import {
  type PolicyEffect,
  type PolicyPlanResource,
  type PolicyResource,
  policyResource,
} from '../../../src/api/data/policy.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { protectionEndpoints } from '../../../src/api/endpoints/protection.ts';
import { backupSubjectText } from '../../../src/ledger/backups/describe-backup.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';
import type { Policy } from '../../../src/ledger/protection/protection-types.ts';
import { PlatformError } from '../../../src/errors.ts';
import { isBorrowed } from '../../../src/ledger/protection/opt-outs.ts';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import { changedPolicy, SITE_QUOTA_MIB } from '../../../src/data/protection/changed-policy.ts';
import { adoptCopies, declineBackups, resetChoices } from '../../../src/data/protection/choices.ts';
import { localZone } from '../../../src/dynos/schedule/local-zone.ts';
import { PolicyPlanner } from '../../lib/policy-planner.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import { newSeed } from '../../sites/lib/link-keys.ts';
import { liveApps } from '../../../src/api/app.ts';
import { unkeptDynos, unkeptName, unkeptResources } from '../../../src/api/data/unkept.ts';
import { listSome } from '../../../src/lib/text/list-some.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import { withMoving } from '../../../src/outcomes/declared-files.ts';

type Change = BodyOf<typeof protectionEndpoints.set>;

export const protectionRoutes = [
  route(protectionEndpoints.show, (request) => ok(shown(request))),
  route(protectionEndpoints.set, set),
  route(protectionEndpoints.preview, async (request, change) => ok(await preview(request, change))),
  route(protectionEndpoints.decline, (request, { volume }) => {
    const app = request.app();
    return write(request, declineBackups(request.view(), { app, volume: mustFindVolume(app, volume) }));
  }),
  route(protectionEndpoints.reset, (request) => write(request, resetChoices(request.view(), request.app()))),
];

async function set(request: ApiRequest, change: Change): Promise<Reply<PolicyPlanResource>> {
  const plan = await preview(request, change);
  await request.command({ type: 'protection.set', policy: changed(request, change) });
  if (change.adopt === true) await write(request, adoptCopies(request.view()));
  return ok(plan);
}

async function preview(request: ApiRequest, change: Change): Promise<PolicyPlanResource> {
  const policy = changed(request, change);
  const findings = await new PolicyPlanner(request.api).plan({
    policy,
    settleMs: null,
    adopts: change.adopt === true,
  });
  const effects = findings.map(({ tag, subject, text }): PolicyEffect => ({
    kind: tag === 'gap' || tag === 'opt-out' ? tag : 'change',
    subject: backupSubjectText(request.view(), subject),
    text,
  }));
  effects.push(...unkeptGaps(request), ...siteLosses(current(request), policy));
  return { ...shown(request, policy), effects: effects.sort((a, b) => a.subject.localeCompare(b.subject)) };
}

/** Only the sites know their backups. */
function siteLosses(before: Policy, { keep, sites }: Policy): readonly PolicyEffect[] {
  if (sites?.isOn !== true || keep >= before.keep) return [];
  const text = `keeps backups of ${keep} instead of ${before.keep} days. Its next backup deletes the older ones`;
  return [{ kind: 'change', subject: 'cluster of each site', text }];
}

function unkeptGaps(request: ApiRequest): readonly PolicyEffect[] {
  const dynos = withMoving(request.view(), request.peers(), unkeptDynos(request.peers()));
  return liveApps(request.view()).flatMap((app) =>
    unkeptResources(app, dynos).flatMap(({ dyno, paths, command }) => {
      const { moving = [] } = dynos.find((each) => each.app === app.id && unkeptName(each) === dyno) ?? {};
      return [...Map.groupBy(paths, (path) => moving.includes(path))].map(
        ([isMoving, some]): PolicyEffect => ({
          kind: 'gap',
          subject: `data in ${listSome(some.map(visibleText))} of ${app.name}`,
          text: isMoving
            ? `has no backup until ${dyno} restarts, which moves it into a volume`
            : `is outside a volume, and is lost when ${dyno} restarts. To keep it, run \`${command}\``,
        }),
      );
    }),
  );
}

async function write(request: ApiRequest, commands: Iterable<Command>): Promise<Reply<PolicyResource>> {
  for (const command of commands) await request.command(command);
  return ok(shown(request));
}

function changed(request: ApiRequest, change: Change): Policy {
  const { localPeer } = request.api;
  const before = current(request);
  if (change.outside === true && !borrows(request))
    throw new PlatformError(
      'invalid_params',
      'Cannot turn "outside" on: a target gets only the data that you name',
      {
        hint: 'To send all data to one, run `kith backups:schedule cluster --to TARGET`',
      },
    );
  if (before.sites !== undefined || !Object.keys(change).some((key) => key.startsWith('sites')))
    return changedPolicy(before, change, localZone());
  const secret = localPeer.seal('cluster', BACKUP_SECRETS.passphrase, newSeed());
  const sites = { isOn: false, secret, cron: null, quotaMiB: SITE_QUOTA_MIB, budgetMiB: null };
  return changedPolicy({ ...before, sites }, change, localZone());
}

function current(request: ApiRequest): Policy {
  return request.view().protection ?? { ...policyOf(request.view()), zone: localZone() };
}

function shown(request: ApiRequest, policy: Policy = current(request)): PolicyResource {
  const whyPaused = isRehearsal(request.view()) ? 'this cluster is a rehearsal' : null;
  return policyResource(policy, borrows(request), whyPaused);
}

function borrows(request: ApiRequest): boolean {
  return request.view().backups.schedules.values().some(isBorrowed);
}
