/*
 * Runs a stored version of the agent as a child: `node supervisor.ts DIR AGENT_ARGUMENTS...`. The supervisor always
 * comes from the installed package, so it can go back however broken the new version is. Keep its imports small.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { BUILD } from '../../lib/own-build.ts';
import { SIDE_FLAGS } from '../../lib/processes/compile-ahead.ts';
import {
  chooseVersion,
  programOf,
  readChoice,
  updateChoice,
  type StoredVersion,
  type Trial,
} from './choice.ts';
import { become, PROGRESS_MESSAGE, SWITCH_STATUS, UNUSABLE_VARIABLE } from './launch.ts';

const LOAD_MS = 120_000;

const unusable: string[] = [];
const [dir = '', ...args] = process.argv.slice(2);
let agent: ChildProcess | null = null;
let isStopping = false;

for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
  process.on(signal, () => {
    isStopping = true;
    agent?.kill(signal);
  });
}

for (;;) {
  const chosen = chooseVersion(dir, BUILD, unusable);
  process.env[UNUSABLE_VARIABLE] = unusable.join(',');
  if (chosen === null) become('../../main', args);
  const status = await ('upgrade' in chosen ? runTrial(chosen) : runCurrent(chosen));
  if (status !== SWITCH_STATUS) process.exit(status);
  if (isStopping) process.exit(0);
}

/** Files can be damaged long after their trial. That must not keep the host down. */
async function runCurrent(stored: StoredVersion): Promise<number> {
  const status = await run(stored);
  // The agent has asked for a new trial, which may repeat one that could not start.
  if (status === SWITCH_STATUS) unusable.length = 0;
  if (status === 0 || status === SWITCH_STATUS || isStopping || !isDamaged(stored)) return status;
  console.error(
    `Kith ${stored.version} no longer loads. Starting the installed version, ${BUILD}. To repair it, run \`kith upgrade:retry\``,
  );
  unusable.push(stored.blob);
  return SWITCH_STATUS;
}

function isDamaged(stored: StoredVersion): boolean {
  const { node, entry } = programOf(dir, stored);
  const { status, signal } = spawnSync(node, [...SIDE_FLAGS, entry, '--help'], {
    stdio: 'ignore',
    timeout: LOAD_MS,
    killSignal: 'SIGKILL',
  });
  // A lack of time or memory says nothing about the files.
  return status !== 0 && signal !== 'SIGKILL';
}

/** The new agent ends its trial by rewriting the choice. */
async function runTrial(trial: Trial): Promise<number> {
  const { upgrade, withinMs } = trial;
  const isOnTrial = (): boolean => readChoice(dir).trial?.upgrade === upgrade;
  let reason: string | null = null;
  try {
    updateChoice(dir, { trial: { ...trial, isStarted: true } });
  } catch (error) {
    console.error(`Cannot try Kith ${trial.version}`, error);
    unusable.push(trial.blob);
    return SWITCH_STATUS;
  }
  const timer = setTimeout(() => {
    if (!isOnTrial()) return;
    reason = `The new agent did not come up within ${withinMs / 1_000} s`;
    agent?.kill('SIGKILL');
  }, withinMs);
  const status = await run(trial, () => timer.refresh());
  clearTimeout(timer);
  if (!isOnTrial()) return reason === null ? status : SWITCH_STATUS;
  reason ??= isStopping ? 'The new agent was stopped' : `The new agent exited with status ${status}`;
  try {
    updateChoice(dir, { trial: null, failure: { upgrade, reason } });
  } catch (error) {
    // A full disk must not prevent the rollback. The trial is marked as started, so it is not chosen again.
    console.error(reason, error);
  }
  return SWITCH_STATUS;
}

function run(stored: StoredVersion, onProgress?: () => unknown): Promise<number> {
  const { node, entry } = programOf(dir, stored);
  return new Promise((resolve) => {
    agent = spawn(node, [...SIDE_FLAGS, entry, ...args], {
      // In our process group, the agent would receive Ctrl-C twice and skip its handover.
      detached: true,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      env: { ...process.env, KITH_INSTALLED_VERSION: BUILD, KITH_BUNDLE: stored.blob },
    });
    agent.on('message', (message) => {
      if (message === PROGRESS_MESSAGE) onProgress?.();
    });
    agent.once('exit', (status) => resolve(status ?? 1));
    agent.on('error', (error) => {
      console.error(`Cannot start Kith ${stored.version}: ${error.message}`);
      resolve(1);
    });
  });
}
