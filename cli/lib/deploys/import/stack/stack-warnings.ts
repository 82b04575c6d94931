import { shortName } from '../../../../../src/deploys/builds/buildpack-addresses.ts';
import { bundledBuildpack } from '../../../../../src/deploys/builds/buildpack-choice.ts';
import { isHerokuJava } from '../../../../../src/deploys/builds/java/java-names.ts';
import { CONTAINER_STACK, NEWEST_STACK, type StackSpec } from '../../../../../src/stacks.ts';
import { codeForms, codeSteps } from '../code-steps.ts';
import type { Move } from '../move.ts';
import { parseWantedRuby, readRubyFiles, type RubyFiles, type WantedRuby } from './wanted-ruby.ts';

/** The C library of the Ubuntu release under each of Heroku's stacks. */
const HEROKU_GLIBC: Readonly<Record<string, string>> = {
  'heroku-22': '2.35',
  'heroku-24': '2.39',
  'heroku-26': '2.43',
};
/** The oldest version that the Ruby buildpack can download. */
const RUBY_MIN = '3.1';

/** How the system here differs from the one that the code was made for. */
export async function stackWarnings(move: Move): Promise<readonly string[]> {
  const { context, app, stack, state } = move;
  const isDeploying = codeSteps(move).length > 0;
  if (app.stack === CONTAINER_STACK || app.hasKithStack === true || !(isDeploying || state.isNew)) return [];
  const hosts = await context.api.get('/kith/peers');
  const hasDocker = hosts.some(({ runtime }) => runtime === 'docker');
  const warnings = [...systemWarnings(move, hasDocker)];
  const forms = codeForms(move);
  if (forms.some(({ kind }) => kind === 'slug') && hosts.some(({ self, arch }) => self && arch !== 'x64'))
    warnings.push("The slug's programs are for x86-64, which this peer cannot run. Deploy the source code");
  // Dokku names no buildpack if it detects one. Its code is already on this computer.
  const isRuby = app.buildpacks.some((name) => bundledBuildpack(shortName(name) ?? name) === 'ruby');
  const mayBeRuby = isRuby || (app.stack === null && app.buildpacks.length === 0);
  if (!mayBeRuby || !forms.some(({ kind }) => kind === 'source')) return warnings;
  return [...warnings, ...sourceWarnings(await readRubyFiles(forms), isRuby, hasDocker ? stack.spec : null)];
}

/** @param isRuby whether the app names the Ruby buildpack */
export function sourceWarnings(
  source: RubyFiles,
  isRuby: boolean,
  stack: StackSpec | null,
): readonly string[] {
  const unchecked = `The ${isRuby ? 'Ruby' : "language's"} version was not checked, because the source code`;
  if (source.tag === 'unreadable') return [`${unchecked} could not be read: ${source.reasons.join('; ')}`];
  const { files } = source;
  if (!files.has('Gemfile')) return isRuby ? [`${unchecked} has no Gemfile in its top folder`] : [];
  return isRuby || !files.has('Dockerfile') ? rubyWarnings(parseWantedRuby(files), stack) : [];
}

function* systemWarnings(move: Move, hasDocker: boolean): Generator<string> {
  const { app, stack } = move;
  if (app.stack === null) return;
  yield hasDocker
    ? `Heroku's ${app.stack} is Ubuntu. The app gets the stack ${stack.spec.name}, which is Debian ${stack.spec.debian}`
    : `Heroku's ${app.stack} is Ubuntu. No host here uses Docker, so the app gets the hosts' own systems instead of a Debian stack`;
  const needed = HEROKU_GLIBC[app.stack];
  const hasSlug = codeForms(move).some(({ kind }) => kind === 'slug');
  const here = stack.spec;
  if (needed === undefined || (hasDocker && !isOlder(here.glibc, needed))) return;
  const origins = [
    ...(hasSlug ? ['in the slug'] : []),
    ...(app.buildpacks.some(
      (name) => bundledBuildpack(name) === null && !isHerokuJava(name) && shortName(name) === null,
    )
      ? ['that third-party buildpacks download']
      : []),
  ];
  if (origins.length === 0) return;
  const found = hasDocker
    ? `, but ${here.name} has ${here.glibc}`
    : ', and then fail on a host with an older one';
  yield `Programs ${origins.join(', and those ')} may need glibc ${needed}${found}. ${adviceOn(move, needed)}`;
}

function adviceOn({ stack: { cluster } }: Move, glibc: string): string {
  const { name } = NEWEST_STACK;
  if (isOlder(NEWEST_STACK.glibc, glibc)) return 'Build the source code with the bundled buildpacks';
  if (cluster.on_all_hosts.includes(name)) return `Add --stack ${name}`;
  return `${name} has ${NEWEST_STACK.glibc} and needs Docker: run \`kith stack:build ${name}\` or \`kith stack:import FILE\`, then add --stack ${name}`;
}

/** @param stack null if builds use the host's Ruby */
export function rubyWarnings({ engine, version }: WantedRuby, stack: StackSpec | null): readonly string[] {
  if (engine !== 'ruby')
    return [`The app asks for ${engine}, which the Ruby buildpack cannot install. Use a Dockerfile`];
  if (version === null) {
    const given = stack === null ? "the host's Ruby" : `Ruby ${stack.ruby}`;
    return [`The app names no exact Ruby version, so it may get another than before: ${given} by default`];
  }
  const minor = version.split('.').slice(0, 2).join('.');
  if (minor === stack?.ruby) return [];
  const asks = `The app asks for Ruby ${version}`;
  if (isOlder(minor, RUBY_MIN))
    return [
      `${asks}, but the Ruby buildpack can install only ${RUBY_MIN} and newer. Upgrade it, or use a Dockerfile`,
    ];
  const when =
    stack === null ? `. Unless the host has ${minor}, the` : `, but ${stack.name} has ${stack.ruby}. The`;
  return [`${asks}${when} build must download it, from the internet or KITH_RUBY_MIRROR`];
}

function isOlder(version: string, than: string): boolean {
  return version.localeCompare(than, 'en', { numeric: true }) < 0;
}
