import type { DoctorResource } from '../../monitoring/problems/doctor.ts';
import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';

/** The checklist says once what a third host would add. Only scripts also get that for each database server. */
export function shownProblems({ problems, missing }: DoctorResource): readonly ProblemResource[] {
  if (!missing.some(({ id }) => id === 'host')) return problems;
  return problems.filter(({ id, severity }) => id !== 'database_no_witness' || severity !== 'info');
}
