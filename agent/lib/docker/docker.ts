/** Whether the Engine reports that the object does not exist or is already being removed. */
export function isGone(error: unknown): boolean {
  const { statusCode } = error as { statusCode?: number };
  return statusCode === 404 || statusCode === 409;
}

/** Whether a container in this state has processes. */
export function isAlive(state: string): boolean {
  return state === 'running' || state === 'paused';
}

/** A container's id as `docker ps` shows it. */
export function shortId(id: string): string {
  return id.slice(0, 12);
}

/** A progress message from a build, pull or import. */
export type EngineMessage = {
  readonly stream?: string;
  readonly status?: string;
  readonly id?: string;
  readonly error?: string;
  /** Newer Engines send this instead of, or along with, `error`. */
  readonly errorDetail?: { readonly message?: string };
  /** BuildKit also sends its build progress here, in base64. */
  readonly aux?: { readonly ID?: string } | string;
};

const MESSAGE_BYTES_MAX = 4 * 1024 ** 2;

/**
 * Reads a streamed Engine response to the end. The Engine reports failures in the body, after status 200.
 * @throws Error with the Engine's message
 */
export async function followAnswer(
  answer: NodeJS.ReadableStream,
  onMessage: (message: EngineMessage) => void = () => undefined,
): Promise<void> {
  let rest = Buffer.alloc(0);
  for await (const chunk of answer) {
    rest = Buffer.concat([rest, Buffer.from(chunk)]);
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      const line = rest.subarray(0, end).toString('utf8').trim();
      rest = rest.subarray(end + 1);
      if (line === '') continue;
      const message = JSON.parse(line) as EngineMessage;
      const failure = message.errorDetail?.message ?? message.error;
      if (failure !== undefined) throw new Error(failure);
      onMessage(message);
    }
    if (rest.length > MESSAGE_BYTES_MAX)
      throw new Error(`a message from the Docker Engine exceeded ${MESSAGE_BYTES_MAX / 1024 ** 2} MiB`);
  }
}
