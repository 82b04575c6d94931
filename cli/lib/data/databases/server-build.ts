import { scriptsFolder, scriptsVersion, SERVER_BUILDPACK } from '../../../../outside/server-scripts.ts';
import type { Engine } from '../../../../src/ledger/volumes/roles-types.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { uploadSource } from '../../deploys/push/upload-source.ts';
import { poll, type PollLimits } from '../../api/poll.ts';
import type { Client } from '../../api/client.ts';

export const BUILD_MS = 10 * 60_000;

/** Whether the app's last successful build used the scripts that ship with this version of Kith. */
export async function hasCurrentScripts(api: Client, path: AppPath, engine: Engine): Promise<boolean> {
  const builds = await api.get(`${path}/builds`);
  const latest = builds.findLast(({ status }) => status === 'succeeded');
  return latest?.source_blob.version === (await scriptsVersion(engine));
}

/** Waits for builds that an interrupted command left running. */
export async function untilBuildsEnd({ api, world }: Context, app: string): Promise<void> {
  await poll(() => api.get(`/apps/${encodeURIComponent(app)}/builds`), {
    until: (builds) => builds.every(({ status }) => status !== 'pending'),
    ...buildLimits(world, app),
  });
}

/** Uploads, builds and releases this CLI's scripts. */
export async function buildServer({ api, world }: Context, app: string, engine: Engine): Promise<void> {
  const path: AppPath = `/apps/${encodeURIComponent(app)}`;
  await setBuildpack(api, path);
  // The caller's progress line is still open.
  const screen: Pick<Context['screen'], 'progress'> = { progress: (_label, work) => work(() => {}) };
  const url = await uploadSource({ api, world, screen }, scriptsFolder(engine));
  const source_blob = { url, version: await scriptsVersion(engine) };
  const { id } = await api.post(`${path}/builds`, { source_blob });
  const ended = await poll(() => api.get(`${path}/builds/${id}`), {
    until: ({ status }) => status !== 'pending',
    ...buildLimits(world, app),
  });
  if (ended.status === 'succeeded') return;
  throw new CliError(`The build of "${app}" failed`, {
    hint: `For details, run: kith builds:output -a ${app}`,
  });
}

function buildLimits(world: Context['world'], app: string): PollLimits {
  return {
    everyMs: world.pollMs,
    withinMs: BUILD_MS,
    lateMessage: `Timed out waiting for the build of "${app}"`,
    hint: `See \`kith builds -a ${app}\`, then run this again`,
  };
}

async function setBuildpack(api: Client, appPath: AppPath): Promise<void> {
  const path = `${appPath}/buildpack-installations` as const;
  const found = await api.get(path);
  if (found.length === 1 && found[0]?.buildpack.name === SERVER_BUILDPACK) return;
  await api.put(path, { updates: [{ buildpack: SERVER_BUILDPACK }] });
}
