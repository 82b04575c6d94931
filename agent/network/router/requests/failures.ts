import { CODES, type HCode } from '../../../../src/lib/reports/router-codes.ts';

/** How an attempt to reach a dyno, or its peer's router, failed. */
export type Failure =
  | 'refused'
  | 'timeout'
  /** This host has no file descriptor, memory or port for the connection. */
  | 'shortage'
  /** The dyno closed the connection without responding. */
  | 'closed'
  /** The connection closed in the middle of the response. */
  | 'interrupted'
  | 'malformed'
  | 'oversized'
  /** The far router reports that its peer does not run this dyno. */
  | 'no-such-dyno'
  /** The far router could not be reached. */
  | 'peer-refused'
  | 'peer-timeout'
  /** The far router closed the connection without responding. */
  | 'peer-lost'
  /** The far router answers neither the request nor inquiries. */
  | 'peer-silent'
  /** The far router never received the request and will not forward it. */
  | 'peer-missed'
  /** The far router's key does not belong to the expected peer. */
  | 'peer-stranger';

export const CODE_OF_FAILURE: Readonly<Record<Failure, HCode>> = {
  refused: 'H21',
  timeout: 'H19',
  shortage: 'H21',
  closed: 'H13',
  interrupted: 'H18',
  malformed: 'H17',
  oversized: 'H25',
  'no-such-dyno': 'H21',
  'peer-refused': 'H21',
  'peer-timeout': 'H19',
  'peer-lost': 'H13',
  'peer-silent': 'H13',
  'peer-missed': 'H13',
  'peer-stranger': 'H99',
};

/** Dyno failures that the far router can report in `kith-error`. */
const FAR_FAILURES: readonly Failure[] = [
  'refused',
  'timeout',
  'closed',
  'interrupted',
  'malformed',
  'oversized',
  'no-such-dyno',
];

/** Routers of other versions know only `FAR_FAILURES`. */
export function farFailureText(failure: Failure): string {
  return failure === 'shortage' ? 'refused' : failure;
}

export function parseFarFailure(text: string): Failure {
  return FAR_FAILURES.find((failure) => failure === text) ?? 'malformed';
}

/** Failures in which no dyno saw the request, so a retry is always safe. */
const NEVER_REACHED: ReadonlySet<Failure> = new Set<Failure>([
  'refused',
  'timeout',
  'shortage',
  'no-such-dyno',
  'peer-refused',
  'peer-timeout',
  'peer-missed',
  'peer-stranger',
]);

/** Whether the request can be retried. If a dyno may have seen it without responding, `mayRepeat` decides. */
export function isRepeatable(failure: Failure, mayRepeat: boolean): boolean {
  if (NEVER_REACHED.has(failure)) return true;
  return mayRepeat && (failure === 'closed' || failure === 'peer-lost' || failure === 'peer-silent');
}

export function codeOfRefusal(refusal: HCode | Failure): HCode {
  return isFailure(refusal) ? CODE_OF_FAILURE[refusal] : refusal;
}

function isFailure(refusal: HCode | Failure): refusal is Failure {
  return !Object.hasOwn(CODES, refusal);
}
