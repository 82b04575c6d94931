import { PlatformError } from '../../errors.ts';
import { PORT_MAX, type PortRange } from './published-types.ts';

export type PortSpec = PortRange & { readonly inside: number | null };

const SPEC = /^(\d+)(?:-(\d+))?(?::(\d+)(?:-(\d+))?)?(?:\/(tcp|udp))?$/;

/** Parses `OUTSIDE[:INSIDE][/udp]`. Both can be ranges, and INSIDE can also be the start of one. */
export function parsePortSpec(text: string): PortSpec {
  const refuse = (found: string): never => {
    throw new PlatformError('invalid_params', `Invalid port "${text}": ${found}`, {
      hint: 'Examples: 1883, 53/udp, 2222:22, 5000-5010:6000-6010/udp',
    });
  };
  const [, first, last = first, inside, insideLast, protocol] =
    SPEC.exec(text.toLowerCase()) ?? refuse('expected OUTSIDE[:INSIDE][/udp]');
  const numbers = [first, last, inside, insideLast].filter((each) => each !== undefined).map(Number);
  if (numbers.some((number) => number < 1 || number > PORT_MAX)) refuse(`ports go from 1 to ${PORT_MAX}`);
  const count = Number(last) - Number(first) + 1;
  if (count < 1) refuse('the range ends before it starts');
  if (insideLast !== undefined && Number(insideLast) - Number(inside) + 1 !== count)
    refuse('the two ranges differ in length');
  return {
    protocol: protocol === 'udp' ? 'udp' : 'tcp',
    first: Number(first),
    count,
    inside: inside === undefined ? null : Number(inside),
  };
}
