import type { PortAccess } from '../../../../src/ledger/published-ports/port-access.ts';
import { ipBytes } from '../../../../src/lib/outside/ip-address.ts';
import { Origins } from './origins.ts';

/** An IPv4 network. `first` is its lowest address as a number. */
type Block = { readonly first: number; readonly bits: number };

/** Each costs a rule for each address of the host. The router relays the clients of the smallest networks beyond that. */
const BLOCKS_MAX = 128;

export function blocksByPort(
  sources: ConstructorParameters<typeof Origins>[0],
  ports: readonly { readonly key: string; readonly access: PortAccess }[],
): Readonly<Record<string, readonly string[]>> {
  const origins = new Origins(sources, []);
  return Object.fromEntries(ports.map(({ key, access }) => [key, admittedBlocks(origins, access)]));
}

/**
 * The IPv4 networks whose clients the kernel may forward. It asks the router's own check, once for each part of the
 * address space in which no rule begins or ends, so the two cannot disagree.
 */
function admittedBlocks(origins: Origins, access: PortAccess): readonly string[] {
  const admitted = (block: Block, around: readonly Block[]): readonly Block[] => {
    const inner = around.filter((each) => isInside(each, block));
    if (inner.length === 0) return origins.admitsToPort(access, textOf(block.first)) ? [block] : [];
    const bits = block.bits + 1;
    const halves = [block.first, block.first + sizeOf(bits)].flatMap((first) =>
      admitted({ first, bits }, inner),
    );
    return halves.length === 2 && halves.every((half) => half.bits === bits) ? [block] : halves;
  };
  const ranges = [...origins.ranges(), ...access.allow.flat(), ...access.deny].flatMap(parseBlock);
  return admitted({ first: 0, bits: 0 }, ranges)
    .toSorted((a, b) => a.bits - b.bits)
    .slice(0, BLOCKS_MAX)
    .map(({ first, bits }) => `${textOf(first)}/${bits}`);
}

/** For Node, a part of `::ffff:0:0/96` is an IPv4 network too. */
function parseBlock(range: string): readonly Block[] {
  const [base = '', length] = range.split('/');
  const bytes = ipBytes(base) ?? [];
  const isMapped =
    bytes.length === 16 && bytes.slice(0, 12).every((byte, at) => byte === (at < 10 ? 0 : 255));
  if (bytes.length !== 4 && !isMapped) return [];
  const bits = length === undefined ? 32 : Number(length) - (isMapped ? 96 : 0);
  return [{ first: bytes.slice(-4).reduce((sum, byte) => sum * 256 + byte, 0), bits }];
}

function isInside({ first, bits }: Block, outer: Block): boolean {
  return bits > outer.bits && first >= outer.first && first < outer.first + sizeOf(outer.bits);
}

function sizeOf(bits: number): number {
  return 2 ** (32 - bits);
}

function textOf(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
}
