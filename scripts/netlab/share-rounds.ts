import { join } from 'node:path';
import type { FaultLab } from './fault-lab.ts';

export type PlayOptions = { readonly seed: number; readonly labs: number; readonly logs: string | undefined };

type Named = { readonly name: string; readonly round: { readonly isFinal?: true } };

type Game<Entry, Stage> = {
  /** Rounds of one kind can follow each other in one lab. */
  readonly kindOf: (entry: Entry) => string;
  readonly open: (entry: Entry, seed: number) => Promise<Stage>;
  /** Resolves to whether the round passed. */
  readonly play: (stage: Stage, entry: Entry, isNewLab: boolean) => Promise<boolean>;
};

/** The rounds that have this name or begin with it, such as `pg` or `files-cut`. */
export function findRounds<Entry extends Named>(entries: readonly Entry[], word: string): readonly Entry[] {
  const exact = entries.filter(({ name }) => name === word);
  return exact.length > 0 ? exact : entries.filter(({ name }) => name.startsWith(`${word}-`));
}

/** Shares the rounds among labs that run at the same time. @returns how many failed */
export async function shareRounds<Entry extends Named, Stage extends FaultLab>(
  entries: readonly Entry[],
  options: PlayOptions,
  { kindOf, open, play }: Game<Entry, Stage>,
): Promise<number> {
  const left = [...entries];
  let failed = 0;
  const takeLike = (first: Entry): Entry | undefined => {
    const index = left.findIndex((entry) => kindOf(entry) === kindOf(first));
    return index === -1 ? undefined : left.splice(index, 1)[0];
  };
  const playInOneLab = async (first: Entry): Promise<void> => {
    await using stage = await open(first, options.seed + left.length);
    for (let entry: Entry | undefined = first, isNew = true; entry; entry = takeLike(first), isNew = false) {
      const isOk = await play(stage, entry, isNew).catch((error: unknown) =>
        print(false, `${entry?.name}: ${error instanceof Error ? error.message : String(error)}`, []),
      );
      if (!isOk) failed += 1;
      if (options.logs !== undefined)
        await stage.saveLogs(join(options.logs, `${entry.name}${isOk ? '' : '-failed'}`));
      if (!isOk || entry.round.isFinal) return;
    }
  };
  const work = async (): Promise<void> => {
    for (let entry = left.shift(); entry; entry = left.shift()) {
      try {
        await playInOneLab(entry);
      } catch (error) {
        print(false, `${entry.name}: its lab failed`, [String(error)]);
        failed += 1;
      }
    }
  };
  await Promise.all(Array.from({ length: options.labs }, work));
  return failed;
}

export function print(isOk: boolean, summary: string, details: readonly string[]): boolean {
  process.stdout.write(`${isOk ? 'ok    ' : 'FAILED'} ${[summary, ...details].join('\n         ')}\n`);
  return isOk;
}
