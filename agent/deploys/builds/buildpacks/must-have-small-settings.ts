import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseBuildpack } from '../../../../src/deploys/builds/buildpack-choice.ts';
import { PlatformError } from '../../../../src/errors.ts';

const MIB_MAX = 4;

/** The small files that each bundled buildpack parses by itself. Other tools read manifests and lockfiles. */
const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  apt: ['Aptfile'],
  deno: ['Procfile', '.dvmrc', '.deno-version', '.tool-versions', 'runtime.txt'],
  gradle: [
    'Procfile',
    'system.properties',
    'gradle.properties',
    'gradle/libs.versions.toml',
    'gradle/wrapper/gradle-wrapper.properties',
  ],
  java: ['Procfile', 'system.properties', '.mvn/jvm.config', '.mvn/wrapper/maven-wrapper.properties'],
  jvm: ['system.properties'],
  nodejs: ['Procfile', 'pnpm-workspace.yaml'],
  python: ['Procfile', 'runtime.txt', '.python-version'],
  ruby: ['Procfile', '.ruby-version', '.tool-versions'],
};

/** Checks only what this buildpack reads, because another app may keep its data under such a name. */
export async function mustHaveSmallSettings(appDir: string, buildpack: string): Promise<void> {
  const source = parseBuildpack(buildpack);
  if (source.tag !== 'bundled') return;
  for (const name of SETTINGS[source.name] ?? []) {
    const found = await stat(join(appDir, name)).catch(() => null);
    if (found === null || found.size <= MIB_MAX * 1024 ** 2) continue;
    throw new PlatformError('build_failed', `${name} is larger than the limit of ${MIB_MAX} MiB`, {
      hint: 'This file should hold a few lines of settings. Check whether other content was saved under its name',
    });
  }
}
