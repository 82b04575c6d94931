/** The id of BuildKit's progress messages in Docker's build response. */
export const TRACE_ID = 'moby.buildkit.trace';

type Step = { readonly digest: string; readonly name: string; readonly started: Uint8Array | null };
type Output = { readonly text: Uint8Array };
type Trace = { readonly steps: readonly Step[]; readonly outputs: readonly Output[] };

/**
 * The fields that we read, with their numbers in BuildKit's messages.
 * @see https://github.com/moby/buildkit/blob/master/api/services/control/control.proto
 */
const MESSAGES = {
  Trace: {
    fields: {
      steps: { rule: 'repeated', type: 'Step', id: 1 },
      outputs: { rule: 'repeated', type: 'Output', id: 3 },
    },
  },
  Step: {
    fields: {
      digest: { type: 'string', id: 1 },
      name: { type: 'string', id: 3 },
      started: { type: 'bytes', id: 5 },
    },
  },
  Output: { fields: { text: { type: 'bytes', id: 4 } } },
};

/** Returns a function that converts one build's trace messages to output text. */
export async function readTraces(): Promise<(trace: string) => string> {
  const { default: protobuf } = await import('protobufjs/light.js');
  const type = protobuf.Root.fromJSON({ nested: MESSAGES }).lookupType('Trace');
  const told = new Set<string>();
  return (trace) => {
    const message = type.decode(Buffer.from(trace, 'base64'));
    const { steps, outputs } = type.toObject(message, { arrays: true, defaults: true }) as Trace;
    // Skip BuildKit's internal steps.
    const begun = steps.filter(
      ({ digest, name, started }) =>
        started !== null && started.length > 0 && /^\[(?!internal\])/.test(name) && !told.has(digest),
    );
    for (const { digest } of begun) told.add(digest);
    const names = begun.map(({ name }) => `${name}\n`);
    return [...names, ...outputs.map(({ text }) => Buffer.from(text).toString('utf8'))].join('');
  };
}
