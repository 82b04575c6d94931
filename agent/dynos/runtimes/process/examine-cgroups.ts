import { mountedControllers } from './cgroup-hierarchies.ts';
import type { Cgroups } from './cgroups.ts';
import { controllerProblems } from '../../../../src/monitoring/problems/checks/hosts.ts';
import type { LimitController } from '../../../../src/monitoring/problems/kinds/runtimes.ts';
import type { Problem } from '../../../../src/monitoring/problems/problem-types.ts';

/** An agent that may use no cgroups at all, as in a login shell, reports only what the kernel lacks. */
export async function examineCgroups(
  host: string,
  cgroups: Pick<Cgroups, 'bounds'> | null,
): Promise<readonly Problem[]> {
  const mounted = await mountedControllers();
  const isMissing = (each: LimitController): boolean => !(cgroups?.bounds(each) ?? mounted.includes(each));
  return controllerProblems(host, 'process', isMissing, mounted);
}
