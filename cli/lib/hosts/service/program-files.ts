import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFolder } from '../../../../outside/replace.ts';
import { CliError } from '../../line/cli-error.ts';
import type { CommandList } from '../../line/command-list.ts';
import { completionScript } from '../../line/completion-script.ts';
import { ownRoot, packInstallation } from './pack-installation.ts';
import { COPY_MARK, PROGRAM_DIR, type CopySource } from '../../../../src/lib/settings/installation.ts';
import { COMMANDS, LAUNCHER, UPLOAD } from './paths.ts';
import { runProgram } from './program.ts';
import { putFile } from './put-file.ts';

const PREFIX = '/usr/local';
const COMPLETIONS = {
  bash: 'share/bash-completion/completions/kith',
  zsh: 'share/zsh/site-functions/_kith',
  fish: 'share/fish/vendor_completions.d/kith.fish',
} as const;

/** Copies the running Kith to `PROGRAM_DIR` and puts it on the PATH. */
export async function installProgram(list: CommandList, warn: (text: string) => void): Promise<void> {
  if (!existsSync(PROGRAM_DIR) || realpathSync(PROGRAM_DIR) !== ownRoot()) await replaceCopy(warn);
  addCommands(list, PREFIX);
  // A copy of the sources bundles its CLI at the first run, which only root can do here.
  await runProgram(LAUNCHER, ['version']);
}

/** Creates the commands and their shell completions under `prefix`. */
export function addCommands(list: CommandList, prefix: string, zshFile: string = COMPLETIONS.zsh): void {
  mkdirSync(join(prefix, 'bin'), { recursive: true });
  for (const command of COMMANDS) {
    rmSync(join(prefix, 'bin', command), { force: true });
    symlinkSync(LAUNCHER, join(prefix, 'bin', command));
  }
  putFile(join(prefix, COMPLETIONS.bash), completionScript('bash', list));
  putFile(join(prefix, zshFile), completionScript('zsh', list));
  putFile(join(prefix, COMPLETIONS.fish), completionScript('fish', list));
}

export function removeProgram(): void {
  for (const link of COMMANDS.map((command) => join(PREFIX, 'bin', command))) {
    if (existsSync(link) && existsSync(LAUNCHER) && realpathSync(link) === realpathSync(LAUNCHER))
      rmSync(link);
  }
  for (const path of Object.values(COMPLETIONS)) rmSync(join(PREFIX, path), { force: true });
  if (existsSync(join(PROGRAM_DIR, COPY_MARK))) rmSync(PROGRAM_DIR, { recursive: true });
}

async function replaceCopy(warn: (text: string) => void): Promise<void> {
  const present = existsSync(PROGRAM_DIR) ? readdirSync(PROGRAM_DIR) : [];
  if (present.length > 0 && !present.includes(COPY_MARK)) {
    throw new CliError(`Cannot install into "${PROGRAM_DIR}": it contains other files`, {
      hint: 'Move that folder elsewhere and try again',
    });
  }
  const next = `${PROGRAM_DIR}.installing`;
  await runProgram('rm', ['-rf', next]);
  try {
    await packInstallation(next, { warn });
    putFile(join(next, COPY_MARK), sourceOf(ownRoot()));
    await runProgram('chown', ['-hR', '0:0', next]);
    await replaceFolder(PROGRAM_DIR, next);
  } finally {
    await runProgram('rm', ['-rf', next]);
  }
}

function sourceOf(root: string): CopySource {
  if (root.endsWith(`/${UPLOAD}/kith`)) return 'pushed';
  return existsSync(join(root, 'package-lock.json')) ? 'checkout' : 'npm';
}
