import type { App } from '../../ledger/apps/app-types.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { appRef, liveApps, type AppRef } from '../app.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import {
  afterDeadHost,
  afterDeletion,
  afterFire,
  folderAfterDeadHost,
  targetText,
  type Survey,
} from './answers.ts';
import { folderHolding, holdingsOf, type Held } from './holdings.ts';
import type { DataResource, SurvivalAnswer } from './inventory-types.ts';
import { lastTestRestore } from './test-restores.ts';
import type { Addon } from '../../ledger/addons/addon-types.ts';
import { copiesOf } from '../../ledger/backups/copies.ts';
import { folderSchedules } from '../../ledger/backups/folder-backups.ts';
import type { RecordedCopy } from '../../ledger/backups/copy-types.ts';
import { addAgainCommand } from '../../ledger/folders/add-again-command.ts';
import { unkeptPaths } from '../../lib/reports/unkept-data.ts';
import { visibleText } from '../../lib/text/visible-text.ts';
import { unkeptDynos, unkeptName } from '../data/unkept.ts';
import { withMoving } from '../../outcomes/declared-files.ts';

/** Scripts read the app of every entry, so it is never null. */
export const NO_APP: AppRef = { id: '', name: '' };

/** The data of all apps, and the host folders that none of them mounts. */
export function wholeInventory(survey: Survey): readonly DataResource[] {
  const mounted = new Set(liveApps(survey.view).flatMap(foldersOf));
  const others = [...survey.view.folders.keys()].filter((name) => !mounted.has(name));
  return [...inventoryOf(survey), ...others.map((name) => folderData(survey, NO_APP, name))];
}

/** All data that the apps own or use, sorted by app and name. */
export function inventoryOf(
  survey: Survey,
  apps: readonly App[] = liveApps(survey.view),
): readonly DataResource[] {
  const used = new Set<string>(
    apps.flatMap(({ id, shares, attachments }) => [
      id,
      ...shares.values().map(({ volume }) => volume),
      ...attachments.values().map(({ addon }) => addon),
    ]),
  );
  return holdingsOf(survey)
    .filter(({ id, app }) => used.has(id) || used.has(app.id))
    .map((holding) => dataResource(survey, holding, holding.id, appRef(holding.app)))
    .concat(
      apps.flatMap((app) => foldersOf(app).map((name) => folderData(survey, appRef(app), name))),
      unkeptOf(survey, apps),
    )
    .sort((a, b) => a.app.name.localeCompare(b.app.name) || a.name.localeCompare(b.name));
}

function dataResource(survey: Survey, holding: Held, id: string, app: AppRef): DataResource {
  const { type, name, store, copies, addon } = holding;
  const backup = [...copies, ...inheritedCopies(survey, addon)].find(
    (copy) => copy.kind === 'scheduled' || copy.kind === 'manual',
  );
  const passed = lastTestRestore(survey.view, holding, 'passed');
  const failed = lastTestRestore(survey.view, holding, 'failed');
  return {
    id,
    type,
    name,
    app,
    peer: store && peerRef(survey.view, writerOf(store.volume)),
    last_backup: backup
      ? { created_at: isoTime(backup.at), location: targetText(survey, backup.location) }
      : null,
    last_verified: passed && { tested_at: isoTime(passed.at), sampled: passed.sampledFrom !== null },
    test_failed_at: failed && isoTime(failed.at),
    dead_host: afterDeadHost(survey, holding),
    deletion: afterDeletion(survey, holding),
    fire: afterFire(survey, holding),
  };
}

/** A database that returned from the trash has a new id, and its earlier backups have the old one. */
function inheritedCopies(survey: Survey, addon: Addon | null | undefined): readonly RecordedCopy[] {
  if (addon?.isHeir !== true || addon.from == null) return [];
  const app = survey.view.apps.get(addon.app);
  return [
    ...copiesOf(survey.view, { type: 'database', app: addon.app, addon: addon.from }, survey),
    ...inheritedCopies(survey, app?.addons.get(addon.from)),
  ];
}

function unkeptOf({ view, peers }: Survey, apps: readonly App[]): readonly DataResource[] {
  return withMoving(view, peers, unkeptDynos(peers)).flatMap((dyno) => {
    const app = apps.find(({ id }) => id === dyno.app);
    if (app === undefined) return [];
    const name = unkeptName(dyno);
    const answerFor = (path: string): SurvivalAnswer => ({
      verdict: 'no',
      text: dyno.moving?.includes(path)
        ? `no backup yet, moves into a volume when ${name} restarts`
        : `outside a volume, lost when ${name} restarts`,
    });
    return dyno.unkept.flatMap(unkeptPaths).map((path): DataResource => ({
      id: `${app.id}/${name}${path}`,
      type: 'dyno',
      name: visibleText(path),
      app: appRef(app),
      peer: peerRef(view, dyno.peer),
      last_backup: null,
      last_verified: null,
      test_failed_at: null,
      dead_host: answerFor(path),
      deletion: answerFor(path),
      fire: answerFor(path),
    }));
  });
}

function foldersOf(app: App): readonly string[] {
  const mounts = app.containers.values().flatMap((container) => privilegesOf(container, 'folder'));
  return [...new Set(mounts.map(({ name }) => name))];
}

function folderData(survey: Survey, app: AppRef, name: string): DataResource {
  const { view } = survey;
  const holding = folderHolding(survey, name);
  const isOn = view.backedUpFolders?.has(name) === true;
  const command = addAgainCommand(view, name);
  const data = {
    ...dataResource(survey, holding, `${app.id}/${name}`, app),
    type: 'folder',
    backups: isOn,
    ...(command !== null && { add_command: command }),
  } as const;
  const deadHost = folderAfterDeadHost(survey, holding);
  if (holding.copies.length + holding.vanished.length > 0) return { ...data, dead_host: deadHost };
  const lack =
    folderSchedules(view).length > 0 ? 'no backup yet' : 'no backup of the cluster with restic is scheduled';
  const none: SurvivalAnswer = { verdict: 'no', text: isOn ? lack : 'its backups are off' };
  return { ...data, dead_host: deadHost.verdict === 'yes' ? deadHost : none, deletion: none, fire: none };
}
