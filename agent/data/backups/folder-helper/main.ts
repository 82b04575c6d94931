/* Performs the agent's calls on one folder. See folder-helper.ts. */
import { noteSpentBuffers } from '../../../lib/processes/spent-buffers.ts';
import { answerCall, type Call } from './file-calls.ts';

process.on('message', (call: Call) => {
  void answerCall(call).then((answer) => {
    for (const each of [...call.values, answer.result])
      if (each instanceof Uint8Array) noteSpentBuffers(each.length);
    return process.send?.(answer);
  });
});

// An ordinary exit waits for the calls that hang, and those must not go on beside the next agent.
for (const event of ['disconnect', 'error']) process.on(event, () => process.kill(process.pid, 'SIGKILL'));
// Ctrl-C reaches the whole process group, and the agent still has restic's locks to remove.
process.on('SIGINT', () => undefined);
