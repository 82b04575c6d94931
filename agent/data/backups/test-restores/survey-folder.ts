import { open, opendir } from 'node:fs/promises';
import { Survey } from '../../../../src/data/backups/test-restores/survey.ts';
import { SQLITE } from '../../../../src/lib/restores/files-together.ts';

/** Surveys restored files, and follows no link. Nothing may change the folder meanwhile. */
export async function surveyFolder(root: string, signal: AbortSignal): Promise<Survey> {
  const survey = new Survey('');
  // Latin-1 keeps the bytes of names that are not UTF-8.
  const raw = (path: string): Buffer => Buffer.from(path, 'latin1');
  const onDisk = (path: string): Buffer => Buffer.concat([Buffer.from(`${root}/`), raw(path)]);
  const walk = async (folder: string): Promise<void> => {
    for await (const entry of await opendir(onDisk(folder), { encoding: 'latin1' })) {
      signal.throwIfAborted();
      const path = folder + entry.name;
      if (entry.isDirectory()) await walk(`${path}/`);
      if (!entry.isFile()) continue;
      await using file = await open(onDisk(path));
      const { buffer: head } = await file.read(Buffer.alloc(SQLITE.magic.length));
      // Zeros in place of the header are damage. Other bytes may be another format, or encrypted.
      const isWiped = /\.sqlite3?$/.test(path) && head.every((byte) => byte === 0);
      survey.add(
        { path: raw(path).toString(), bytes: (await file.stat()).size },
        isWiped || head.toString('latin1') === SQLITE.magic,
      );
    }
  };
  await walk('');
  return survey;
}
