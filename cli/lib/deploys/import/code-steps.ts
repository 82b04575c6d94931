import { deployImage } from '../push/deploy-image.ts';
import { deploySource } from '../push/deploy-source.ts';
import { followRelease } from '../push/follow-release.ts';
import { sendSource } from '../push/upload-source.ts';
import { CliError, UnreachableError } from '../../line/cli-error.ts';
import { newestReleases } from '../releases.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { databasesOf } from './addon-steps.ts';
import { ifChanged } from './app-steps.ts';
import { fingerprint, warn, type Move, type Step } from './move.ts';
import type { SourceCode } from './source.ts';
import { spool } from './spool.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { isChosenHere } from './stack/choose-stack.ts';
import { findStack } from '../../../../src/stacks.ts';

export function codeForms(move: Move): readonly SourceCode[] {
  const { app, options, stack } = move;
  if (options.code === 'none') return [];
  // Another cluster's slug would bring its own stack.
  const mustRebuild =
    app.hasKithStack === true && isChosenHere(move) && (findStack(app.stack) ?? stack.spec) !== stack.spec;
  return app.code
    .filter(({ kind }) => !mustRebuild || kind === 'source')
    .filter(({ kind }) => options.code === null || (kind === 'source') === (options.code === 'source'));
}

export function codeSteps(move: Move): readonly Step[] {
  const forms = codeForms(move);
  if (forms.length === 0) return [];
  const { version } = move.app.code.find(({ kind }) => kind !== 'source') ?? forms[0] ?? {};
  const step: Step = {
    title: `Deploy ${[...new Set(forms.map(describe))].join(', or else ')}`,
    marks: { code: fingerprint(version), formation: null },
    isSlow: true,
    printsOutput: true,
    run: () => deployFirst(move, forms),
  };
  const isOtherForm =
    move.options.code !== null && !forms.some(({ kind }) => kind === move.state.progress.marks['form']);
  return isOtherForm || move.stack.isChange ? [step] : ifChanged(move, 'code', version, step);
}

/** The cutover brings the source's schema again, which code that was deployed here may have migrated. */
export async function migrationWarnings(move: Move): Promise<readonly string[]> {
  const { app, state, options } = move;
  const hasSchema = databasesOf(app).some(({ data }) => data.kind === 'postgresql');
  if (!options.isCutover || state.isNew || !hasSchema || codeSteps(move).length > 0) return [];
  const slug = await runningSlug(move);
  if (slug === null || slug === state.progress.marks['slug']) return [];
  return [
    `The code here is not the source's, but the database will be. No release command runs after the last copy, so run any newer migrations with \`kith run -a APP COMMAND\``,
  ];
}

async function runningSlug({ context, state }: Move): Promise<string | null> {
  return (await orAbsent(context.api.get(`${state.path}/releases/current`)))?.slug?.id ?? null;
}

function describe(code: SourceCode): string {
  if (code.kind === 'other') return code.title;
  if (code.kind === 'image') return `the image ${code.reference}`;
  return code.kind === 'source' ? 'a new build of the source code' : 'the slug';
}

async function deployFirst(move: Move, forms: readonly SourceCode[]): Promise<void> {
  const newest = async (): Promise<string | undefined> =>
    (await newestReleases(move.context.api, move.state.path, 1))[0]?.id;
  const before = await newest();
  for (const code of forms) {
    try {
      await deploy(move, code);
      return move.state.mark({ form: code.kind, slug: await runningSlug(move) });
    } catch (error) {
      // If there is a new release, its command failed. Another form would only run that command again.
      if (!(error instanceof CliError) || error instanceof UnreachableError || (await newest()) !== before)
        throw error;
      warn(move, `Cannot deploy ${describe(code)}: ${error.message}`);
    }
  }
  throw new CliError(`Cannot deploy the code of "${move.app.name}"`, {
    hint: 'Fix the cause above, or deploy it yourself and add --code none',
  });
}

async function deploy(move: Move, code: SourceCode): Promise<unknown> {
  const {
    context,
    state: { name, path },
  } = move;
  const { api, screen } = context;
  if (code.kind === 'other') return code.deploy(name);
  if (code.kind === 'image') return deployImage(context, path, { image: code.reference });
  await using file = await screen.progress(`Downloading the ${code.kind}`, (update) =>
    spool(code.open, update),
  );
  if (code.kind === 'source')
    return await deploySource(context, path, {
      url: await sendSource(context, file),
      version: code.version,
      isAppOnly: code.isAppOnly === true,
    });
  const slug = await api.post(`${path}/slugs`, {
    process_types: code.processTypes,
    commit: code.commit,
    stack: move.stack.spec.name,
  });
  await screen.progress('Sending the slug', () => api.upload(slug.blob.url, file, COPY_MS));
  warn(
    move,
    "The slug was built for another system. Its programs may need libraries that Kith's Debian lacks, so push the source code soon",
  );
  return followRelease(context, path, await api.post(`${path}/releases`, { slug: slug.id }));
}
