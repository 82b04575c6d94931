/* Reads what Dokku 0.25 to 0.38 print. Few commands of the older versions offer JSON. */
import { stripVTControlCharacters } from 'node:util';
import { CliError } from '../../../line/cli-error.ts';
import { parseDockerSizeMiB } from '../../../../../src/lib/text/parse-size.ts';

/** The values of a `PLUGIN:report`, by lower-case label: `domains app vhosts`. Empty values are left out. */
export type Report = ReadonlyMap<string, string>;

export type Mount = { readonly source: string; readonly path: string };
export type PortMap = { readonly scheme: string; readonly outer: number; readonly inner: number };

/** The trimmed lines, without headings and warnings. */
export function parseList(output: string): readonly string[] {
  return stripVTControlCharacters(output)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^(?:=====>|----->|! )/.test(line));
}

export function parseReport(output: string): Report {
  return new Map(
    parseList(output).flatMap((line): [string, string][] => {
      const [, label, value = ''] = /^([^:]+):\s*(\S.*)$/.exec(line) ?? [];
      return label === undefined ? [] : [[label.toLowerCase(), value]];
    }),
  );
}

export function wordsOf(value: string = ''): readonly string[] {
  return value.match(/\S+/g) ?? [];
}

/** Reads `ps:scale APP`. */
export function parseScale(output: string): readonly { readonly type: string; readonly quantity: number }[] {
  return parseList(output).flatMap((line) => {
    const [, type, quantity] = /^(\w[\w-]*):\s*(\d+)$/.exec(line) ?? [];
    return type === undefined ? [] : [{ type, quantity: Number(quantity) }];
  });
}

/** Reads `storage:list APP`. */
export function parseMounts(output: string): readonly Mount[] {
  return parseList(output).flatMap((line) => parseMount(line) ?? []);
}

function parseMount(text: string): Mount | null {
  const [, source, path = ''] = /^([^:]+):(\/[^:]*?)\/*(?::.*)?$/.exec(text) ?? [];
  return source === undefined ? null : { source, path };
}

/** Splits a report's value into options, each with its argument. */
export function dockerOptions(report: Report, label: string): readonly string[] {
  return report.get(label)?.split(/\s+(?=-)/) ?? [];
}

/** Null unless the Docker option mounts a folder of the host or a named volume. */
export function mountOf(option: string): Mount | null {
  const [, flag, value = ''] =
    /^(-v|--volume|--mount)[ =]\s*(.*)$/.exec(option.replaceAll(/["']/g, '')) ?? [];
  if (flag !== '--mount') return parseMount(value);
  const source = /(?:^|,)(?:source|src)=([^,]+)/.exec(value)?.[1] ?? '';
  return parseMount(`${source}:${/(?:^|,)(?:target|destination|dst)=([^,]+)/.exec(value)?.[1]}`);
}

/** A process type as it appears in the labels of reports. */
export function labelOf(type: string): string {
  return type.toLowerCase().replaceAll('-', ' ');
}

/** Reads `run:list APP`, as JSON or, before 0.29, as a table of running containers. */
export function runningOneOffs(output: string): readonly string[] {
  const lines = parseList(output);
  if (lines[0]?.startsWith('[') !== true)
    return lines.flatMap((line) => /^\S+\.run\.\d+/.exec(line)?.[0] ?? []);
  const containers = JSON.parse(lines.join('')) as readonly { name: string; state: string }[];
  return containers.filter(({ state }) => state === 'running').map(({ name }) => name);
}

/** Version 0.31 moved the port map from `proxy:report` to `ports:report`. */
export function parsePorts(report: Report): readonly PortMap[] {
  const map = report.get('ports map') ?? report.get('ports map detected') ?? report.get('proxy port map');
  return wordsOf(map).map((word) => {
    const [scheme = '', outer, inner] = word.split(':');
    return { scheme, outer: Number(outer), inner: Number(inner) };
  });
}

export function webPortOf(report: Report): number | undefined {
  const maps = parsePorts(report).filter(({ scheme }) => scheme.startsWith('http'));
  return (maps.find(({ outer }) => outer === 80 || outer === 443) ?? maps[0])?.inner;
}

/** A process type's memory limit. A bare number means MiB. */
export function memoryMiBOf(report: Report, type: string): number | null {
  // Older versions leave out the plugin's name.
  const labels = [labelOf(type), '_default_'].flatMap((name) => [name, `resource ${name}`]);
  const limit = labels.map((label) => report.get(`${label} limit memory`)).find(Boolean) ?? '';
  const mib = parseDockerSizeMiB(limit, 'm');
  return mib === 0 ? null : mib;
}

/** Skips the text that Dokku, an entrypoint or a profile script prints before an archive. */
export async function* fromMagic(output: AsyncIterable<Buffer>, magic: Buffer): AsyncGenerator<Buffer> {
  let before: Buffer | null = Buffer.alloc(0);
  for await (const chunk of output) {
    if (before === null) {
      yield chunk;
      continue;
    }
    const seen: Buffer = Buffer.concat([before, chunk]);
    const start = seen.indexOf(magic);
    before = start < 0 ? seen.subarray(-magic.length) : null;
    if (start >= 0) yield seen.subarray(start);
  }
  if (before !== null) throw new CliError('The Dokku host sent no archive', { hint: 'Connect as root' });
}
