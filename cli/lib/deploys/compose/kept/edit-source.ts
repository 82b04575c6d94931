import type { ProjectSource } from '../../../../../src/api/projects/project.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { parseDotenv } from '../file/dotenv.ts';

/** What an edit leaves out stays as it is. */
export type ProjectEdit = {
  /** New texts of kept files, by path. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  /** The lines of an `.env` file. */
  readonly variables?: string | undefined;
  /** Variables with their exact values. */
  readonly values?: Readonly<Record<string, string>> | undefined;
};

export function editSource(source: ProjectSource, edit: ProjectEdit): ProjectSource {
  const files = { ...source.files };
  for (const [path, content] of Object.entries(edit.files ?? {})) {
    const file = Object.hasOwn(files, path) ? files[path] : undefined;
    if (file === undefined)
      throw new UsageError(
        `The project has no file "${path}"`,
        `Its files: ${Object.keys(files).join(', ')}`,
      );
    files[path] = { ...file, content, encoding: 'utf8' };
  }
  const edited = editedVariables(source, edit);
  return {
    ...source,
    files,
    variables: { ...source.variables, ...edited },
    call_variables: source.call_variables.filter((name) => !Object.hasOwn(edited, name)),
  };
}

export function editedVariables(
  source: ProjectSource,
  { variables = '', values }: ProjectEdit,
): ProjectSource['variables'] {
  const earlier = new Map(Object.entries(source.variables));
  const lines = parseDotenv(variables, 'the variables', { variables: new Map(), unset: new Set() }, earlier);
  return { ...Object.fromEntries(lines), ...values };
}
