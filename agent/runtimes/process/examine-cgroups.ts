import type { Problem } from '../../../src/examination.ts';
import { controllerProblem, LIMIT_CONTROLLERS } from '../../../src/limits/controller-problems.ts';
import { mountedControllers } from './cgroup-hierarchies.ts';
import type { Cgroups } from './cgroups.ts';

/** An agent that may use no cgroups at all, as in a login shell, reports only what the kernel lacks. */
export async function examineCgroups(
  host: string,
  cgroups: Pick<Cgroups, 'bounds'> | null,
): Promise<readonly Problem[]> {
  const mounted = await mountedControllers();
  return LIMIT_CONTROLLERS.filter((each) => !(cgroups?.bounds(each) ?? mounted.includes(each))).map((each) =>
    controllerProblem(host, 'process', each, mounted.includes(each)),
  );
}
