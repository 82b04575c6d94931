import type { Problem } from '../examination.ts';

export const LIMIT_CONTROLLERS = ['memory', 'pids', 'cpu'] as const;
export type LimitController = (typeof LIMIT_CONTROLLERS)[number];

const LIMITS = { memory: 'memory', pids: 'process', cpu: 'cpu' } as const;
const EFFECTS = {
  docker: {
    memory: 'Docker cannot limit memory, so one dyno can use up all of it',
    pids: 'Docker cannot limit the number of processes',
    cpu: 'one busy dyno can slow down all others',
  },
  process: {
    memory: 'Kith only polls their memory, so a sudden spike can use up all of it',
    pids: 'at most an rlimit bounds their number of processes',
    cpu: 'one busy dyno can slow down all others',
  },
} as const;

/** @param isWithheld the kernel has the controller, but the agent may not use it */
export function controllerProblem(
  host: string,
  runtime: keyof typeof EFFECTS,
  controller: LimitController,
  isWithheld: boolean = false,
): Problem {
  return {
    id: `no_${LIMITS[controller]}_limits`,
    severity: controller === 'cpu' ? 'info' : 'warning',
    message: `Dynos on "${host}" lack the ${controller} cgroup controller: ${EFFECTS[runtime][controller]}`,
    hint: isWithheld
      ? `Have systemd delegate it to the agent, or run \`sudo kith service:install\` on "${host}"`
      : kernelHint(host, controller),
  };
}

/** Raspberry Pi OS boots with `cgroup_disable=memory`, and the later setting wins: https://github.com/raspberrypi/linux/issues/6980 */
function kernelHint(host: string, controller: LimitController): string {
  const general = `look for "cgroup_disable" in /proc/cmdline, or use a kernel that has the controller`;
  return controller === 'memory'
    ? `On a Raspberry Pi, add "cgroup_enable=memory" to the end of the line in /boot/firmware/cmdline.txt (before Debian 12: /boot/cmdline.txt) on "${host}", and reboot it. Elsewhere, ${general}`
    : `On "${host}", ${general}`;
}
