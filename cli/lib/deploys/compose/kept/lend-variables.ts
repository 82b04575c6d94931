import type { ProjectFiles } from '../file/project.ts';
import { isAdopted, type Kept } from './read-kept.ts';

/**
 * The kept variables that take the place of a missing `.env`. Those of a shell or an `--env-file` were meant for one call.
 * Another member's are not used, because a variable can name a file on this computer.
 */
export function lentVariables(found: ProjectFiles, kept: Kept | null): Readonly<Record<string, string>> {
  const source = kept?.latest?.source;
  if (found.lacksEnvFile !== true || isAdopted(kept) || !source || !kept.latest.is_trusted) return {};
  return Object.fromEntries(
    Object.entries(source.variables).filter(([name]) => !source.call_variables.includes(name)),
  );
}
