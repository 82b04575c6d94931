import {
  ENTRY_OVERRIDE,
  type ProjectFile,
  type ProjectSource,
} from '../../../../src/api/projects/project.ts';
import { newReading, whileReading } from '../compose/file/reading.ts';
import { readLocalText } from '../compose/file/read-local.ts';
import { withoutLocalFiles } from '../compose/kept/without-local-files.ts';
import type { Plan } from '../compose/plan/plan-types.ts';
import { fileOf, planEntry, type CatalogueEntry, type EntrySettings } from './entries.ts';

const ENTRY_FILE = '/catalogue/compose.yaml';

/** This version's entry, with the changes and variables that an installation has kept. */
export function entrySource(name: string, kept?: ProjectSource | null): ProjectSource {
  return {
    dir: '/catalogue',
    home: null,
    compose_files: [ENTRY_FILE, ENTRY_OVERRIDE],
    files: {
      [ENTRY_FILE]: textFile(readLocalText(fileOf(name))),
      [ENTRY_OVERRIDE]: kept?.files[ENTRY_OVERRIDE] ?? textFile(''),
    },
    folders: [],
    variables: kept?.variables ?? {},
    call_variables: [],
    builds: {},
    profiles: [],
    skipped: [],
    splits_volumes: false,
    is_adopted: false,
  };
}

export function planEntrySource(entry: CatalogueEntry, source: ProjectSource, settings: EntrySettings): Plan {
  const files = source.compose_files.filter((path) =>
    /^[ \t]*[^\s#]/m.test(source.files[path]?.content ?? ''),
  );
  const kept = { dir: source.dir, files, variables: source.variables };
  return withoutLocalFiles(
    whileReading(newReading(source), () => planEntry(entry, { ...settings, kept })),
    {},
  );
}

function textFile(content: string): ProjectFile {
  return { content, encoding: 'utf8', mode: 0o644, uid: 0, gid: 0 };
}
