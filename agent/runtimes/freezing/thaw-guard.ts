import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Collects commands until the limit passes or the agent dies, then runs them in reverse. It repeats that while the
 * agent lives, because a stalled agent may still take a step that it has announced.
 */
const SCRIPT = `
trap '' TERM HUP INT PIPE
echo
wait=$1 all=
while :; do
  IFS= read -r -d '' -t "$wait" more
  status=$? wait=1 all+=$more
  set -f; IFS=$'\\n'; steps=($all)
  for ((i = \${#steps[@]} - 1; i >= 0; i--)); do eval "\${steps[i]}"; done
  ((status > 128)) || exit
done
`;
const START_MS_MAX = 10_000;

/** A process that ends a pause if the agent does not. */
export type ThawGuard = {
  readonly undoWith: (command: string) => void;
  /** Makes the guard thaw now, and exit. */
  trigger(): void;
  dismiss(): void;
};

export async function startThawGuard(limitMs: number): Promise<ThawGuard> {
  const seconds = (Math.max(limitMs, 1) / 1000).toFixed(3);
  // Bash would read ~/.bashrc, because its input is a socket.
  const child = spawn('/bin/bash', ['--norc', '-c', SCRIPT, 'kith-thaw', seconds], {
    detached: true,
    env: {},
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  await once(child, 'spawn');
  child.stdin.on('error', () => {});
  try {
    await once(child.stdout, 'data', { signal: AbortSignal.timeout(START_MS_MAX) });
  } catch (error) {
    child.kill('SIGKILL');
    throw error;
  }
  return {
    undoWith: (command) => void child.stdin.write(`${command}\n`),
    trigger: () => void child.stdin.end(),
    dismiss: () => void child.kill('SIGKILL'),
  };
}
