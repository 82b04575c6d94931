import { run } from '../../../../outside/run.ts';

/** One kind of traffic, on one connection with TLS. */
export type Transfer = {
  readonly title: string;
  readonly protocol: 'http/1.1' | 'h2';
  readonly isUpload: boolean;
  /** The size of each body. */
  readonly bytes: number;
  /** Requests in flight. */
  readonly streams: number;
};

export const APP_NAME = 'large';
const WITHIN_MS = 120_000;

/**
 * Repeats the transfer until about `totalBytes` have passed, and returns the exact number of MB. Throws if a request
 * fails or a response is short.
 * @param bodyFile holds `bytes` bytes for an upload
 */
export async function transfer(
  port: number,
  { title, protocol, isUpload, bytes, streams }: Transfer,
  totalBytes: number,
  bodyFile: string,
): Promise<number> {
  const requests = Math.ceil(totalBytes / bytes);
  const args = [
    ...(protocol === 'h2' ? [`-m${streams}`] : ['--h1']),
    ...(isUpload ? ['-d', bodyFile] : []),
    `--requests=${requests}`,
    // Browsers choose this cipher on a computer with AES instructions.
    '--tls13-ciphers=TLS_AES_128_GCM_SHA256',
    `--connect-to=127.0.0.1:${port}`,
    `https://${APP_NAME}.localhost:${port}/${isUpload ? '' : bytes}`,
  ];
  const output = await run('h2load', args, { withinMs: WITHIN_MS });
  const isWhole = isUpload || Number(/\((\d+)\) data/.exec(output)?.[1]) === requests * bytes;
  const isAnswered = output.includes(`status codes: ${requests} 2xx`);
  if (!isWhole || !isAnswered || !output.includes(`Application protocol: ${protocol}`))
    throw new Error(`"${title}" failed on port ${port}:\n${output}`);
  return (requests * bytes) / 1e6;
}
