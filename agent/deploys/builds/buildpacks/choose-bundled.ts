/*
 * Chooses the bundled buildpacks for an app that sets none. Files of a language that Kith cannot build here do not prove
 * that the app needs a build. Such a push gets a warning, and is rejected only if its web process cannot start.
 */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { bundledOrder } from '../../../../src/deploys/builds/bundled-order.ts';
import { javaTool, planJava } from '../../../../src/deploys/builds/java/java-choice.ts';
import { wayOut, type OtherLanguage } from '../../../../src/deploys/builds/other-languages.ts';
import { needsBuildpack, startNeeds, type StartNeeds } from '../../../../src/deploys/builds/start-needs.ts';
import { missingToolFile } from '../../../../src/deploys/builds/tool-files.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Choice, Pack } from './choice.ts';
import { denoOrder } from './deno-order.ts';
import { readJavaSigns } from '../java/java-signs.ts';
import { unbuiltLanguage } from './unbuilt-language.ts';

/** These deploy the sources as they are. */
const WITHOUT_BUILD: readonly string[] = ['static', 'procfile'];

/** @throws PlatformError `build_failed` if no buildpack fits, or the web process cannot start */
export async function chooseBundled(choice: Choice): Promise<readonly Pack[]> {
  const { appDir, procfile, print } = choice;
  print('-----> Determining which buildpack to use for this app');
  const names = await readdir(appDir);
  const { ask, hasScripts } = bundledOrder(choice.isInGoWorkspace ? [...names, 'go.work'] : names);
  const unbuilt = await unbuiltLanguage(appDir, procfile);
  const pack = await firstUsable(choice, await denoOrder(choice, names, ask));
  const java = await javaPacks(choice, names, pack);
  if (java.length > 0) return java;
  if (pack === null) {
    if (unbuilt !== null) throw notBuilt(unbuilt, '');
    print(' !     No default language could be detected for this app.');
    throw new PlatformError('build_failed', 'no buildpack recognizes this app', {
      hint: `Kith looks for package.json, Gemfile, requirements.txt, go.mod, composer.json, pom.xml, build.gradle, deno.json, index.html or Procfile at the root. Choose another buildpack with \`kith buildpacks:set BUILDPACK -a APP\``,
    });
  }
  // Without a Procfile, an HTML page next to the sources may be the whole site.
  if (unbuilt !== null && procfile !== null && WITHOUT_BUILD.includes(pack.text)) {
    const missing = await missingForWeb(choice, unbuilt.outputs);
    if (missing !== null) throw notBuilt(unbuilt, ` The web process cannot start without "${missing}".`);
    print(
      ` !     This app has files of ${unbuilt.name}, which no bundled buildpack builds. It is deployed as it is.`,
    );
    print(` !     ${wayOut(unbuilt)}`);
  }
  checkToolFiles(choice, names);
  const node = hasScripts && pack.text !== 'nodejs' ? await choice.detect('nodejs') : null;
  return node === null ? [pack] : [node, pack];
}

/** Empty if the app stays with the other buildpack. */
async function javaPacks(
  choice: Choice,
  names: readonly string[],
  other: Pack | null,
): Promise<readonly Pack[]> {
  const signs = await readJavaSigns(choice, {
    names,
    other: other?.text ?? null,
    hasOwnPrograms: hasOwnPrograms(choice),
    cannotStart: async () =>
      WITHOUT_BUILD.includes(other?.text ?? '') &&
      (await missingForWeb(choice, ['target', 'build'])) !== null,
  });
  if (signs === null) return [];
  const packs: Pack[] = [];
  for (const name of planJava(signs)) {
    const pack = await choice.detect(name);
    if (pack !== null) packs.push(pack);
  }
  const tool = javaTool(names, signs.commands);
  if (tool !== null && other !== null && packs.at(-1)?.text !== tool) {
    choice.print(' !     This app has files of Java, but seems to run without building them.');
    choice.print(` !     To build them, run \`kith buildpacks:set ${tool} -a APP\`, and push again.`);
  }
  return packs;
}

/** Skips a buildpack that could only fail, if the app may run without it. Otherwise its build explains the failure. */
async function firstUsable(choice: Choice, ask: readonly string[]): Promise<Pack | null> {
  const skipped: { readonly pack: Pack; readonly reason: string }[] = [];
  const has = (path: string): boolean => existsSync(join(choice.appDir, path));
  for (const name of ask) {
    const pack = await choice.detect(name);
    if (pack === null) continue;
    const reason = needsBuildpack(name, choice.procfile ?? {}, has) ? null : await choice.obstacle(pack);
    if (reason !== null) {
      skipped.push({ pack, reason });
      continue;
    }
    if (skipped.length > 0 && WITHOUT_BUILD.includes(name) && (await missingForWeb(choice, [])) !== null)
      break;
    for (const each of skipped)
      choice.print(
        ` !     Skipping the ${each.pack.name} buildpack, so its packages are not installed. ${each.reason}`,
      );
    return pack;
  }
  return skipped[0]?.pack ?? null;
}

/** Whether the app's profile, Aptfile or PATH could supply more than the build sees. */
function hasOwnPrograms({ appDir, config }: Choice): boolean {
  return (
    config.has('PATH') || ['.profile', '.profile.d', 'Aptfile'].some((name) => existsSync(join(appDir, name)))
  );
}

/** What the web process needs, if that is certain. */
function webNeeds(choice: Choice): StartNeeds | null {
  const web = choice.procfile?.['web'];
  return web === undefined || hasOwnPrograms(choice) ? null : startNeeds(web);
}

/**
 * A program or file that the web process certainly lacks if nothing is built.
 * @param outputs folders that a build would create
 */
async function missingForWeb(choice: Choice, outputs: readonly string[]): Promise<string | null> {
  const needs = webNeeds(choice);
  if (needs === null) return null;
  const { program, files } = needs;
  // Any other folder could be a volume.
  const isBuilt = (path: string): boolean =>
    !path.includes('/') || ['bin', ...outputs].some((folder) => path.startsWith(`${folder}/`));
  const isMissing = (path: string): boolean =>
    isBuilt(posix.normalize(path)) && !existsSync(join(choice.appDir, path));
  if (program.includes('/')) return isMissing(program) ? program : null;
  return files.find(isMissing) ?? ((await choice.isInstalled(program)) ? null : program);
}

function checkToolFiles(choice: Choice, names: readonly string[]): void {
  if (choice.config.has('BUNDLE_GEMFILE')) return;
  for (const [type, command] of Object.entries(choice.procfile ?? {})) {
    const file = missingToolFile(command, names);
    if (file === null) continue;
    const found = `Procfile runs "${command}" as ${type}, but the app has no ${file}.`;
    const hint = `Commit ${file} at the root of the repository, or correct the Procfile`;
    if (type === 'web' && webNeeds(choice) !== null)
      throw new PlatformError('build_failed', `the ${found}`, { hint });
    choice.print(` !     The ${found}`);
    choice.print(` !     ${hint}`);
  }
}

function notBuilt(language: OtherLanguage, more: string): PlatformError {
  const message = `this app uses ${language.name}, and no bundled buildpack installs its dependencies.${more}`;
  return new PlatformError('build_failed', message, { hint: wayOut(language) });
}
