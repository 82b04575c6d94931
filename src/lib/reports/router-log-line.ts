import { CODES, type CodeInfo, type HCode } from './router-codes.ts';

/** The fields of a router log line. Unknown values are null and logged as empty, as on Heroku. */
export type RequestRecord = {
  readonly code: HCode | null;
  /** Overrides the code's default cause. */
  readonly cause?: string;
  readonly method: string;
  readonly path: string;
  readonly host: string;
  readonly requestId: string;
  /** X-Forwarded-For as the dyno saw it. */
  readonly fwd: string;
  /** The dyno's name, such as `web.1`. */
  readonly dyno: string | null;
  readonly connectMs: number | null;
  readonly serviceMs: number | null;
  /** The client left before it had sent its body. Heroku has no such field. */
  readonly wasUploading?: boolean;
  /** The time before the service, in the router's queue for an overloaded dyno. Heroku has no such field. */
  readonly queuedMs?: number;
  readonly status: number;
  /** Size of the response body. */
  readonly bytes: number | null;
  readonly protocol: 'http' | 'https';
  /** OpenSSL's name for the version, such as `TLSv1.3`. Null for plain HTTP. */
  readonly tlsVersion: string | null;
};

/** What a line says about a request. A newer router may have logged a code that this agent does not know. */
export type LoggedRequest = Required<Omit<RequestRecord, 'code' | 'cause' | 'protocol' | 'tlsVersion'>> & {
  readonly code: string | null;
  /** A routing rule has answered, and no dyno. */
  readonly isByRule: boolean;
};

const PATH_CHARS_MAX = 4096;
/** A visitor cannot put a quote into a quoted field, nor a space into another. */
const LINE =
  /^at=\w+(?: code=(H\d+)(?: cause="[^"]*")? desc="[^"]*")? method=(\S+) path="([^"]*)" host=(\S*) request_id=(\S*) fwd="([^"]*)" dyno=(\S*) connect=(\d*)(?:ms)? service=(\d*)(?:ms)? status=(\d+) bytes=(\d*)(?: (?:protocol|tls|tls_version|sock)=\S+)*( uploading=true)?(?: queued=(\d+)ms)?( rule=")?/;
/** Every deploy cuts the streams, so only a response that breaks off sooner is the dyno's fault. */
const CUT_STREAM_MS_MIN = 1_900;

/** The message of a `heroku[router]` line. */
export function routerLogLine(record: RequestRecord): string {
  const info: CodeInfo | null = record.code === null ? null : CODES[record.code];
  const why = record.cause ?? info?.cause;
  const cause = why === undefined ? '' : ` cause="${why}"`;
  const head = info === null ? 'at=info' : `at=${info.at} code=${record.code}${cause} desc="${info.desc}"`;
  const sock = info?.sock === undefined ? '' : ` sock=${info.sock}`;
  const uploading = record.wasUploading === true ? ' uploading=true' : '';
  // The client chooses all but the last address.
  const fwd = record.fwd.length > PATH_CHARS_MAX ? record.fwd.slice(-PATH_CHARS_MAX) : record.fwd;
  const queued = record.queuedMs ? ` queued=${inMs(record.queuedMs)}` : '';
  const tls = tlsFields(record.tlsVersion);
  return (
    `${head} method=${record.method} path="${quotable(record.path)}" host=${record.host}` +
    ` request_id=${record.requestId} fwd="${quotable(fwd)}" dyno=${record.dyno ?? ''}` +
    ` connect=${inMs(record.connectMs)} service=${inMs(record.serviceMs)} status=${record.status}` +
    ` bytes=${record.bytes ?? ''} protocol=${record.protocol}${tls}${sock}${uploading}${queued}`
  );
}

/** Reads a line of `routerLogLine`. Null for any other text. */
export function parseRouterLogLine(line: string): LoggedRequest | null {
  const found = LINE.exec(line);
  if (found === null) return null;
  const [
    ,
    code = null,
    method = '',
    path = '',
    host = '',
    requestId = '',
    fwd = '',
    dyno,
    connect,
    service,
    status,
    bytes,
    uploading,
    queued = 0,
    rule,
  ] = found;
  return {
    code,
    method,
    path,
    host,
    requestId,
    fwd,
    dyno: dyno || null,
    connectMs: connect ? Number(connect) : null,
    serviceMs: service ? Number(service) : null,
    status: Number(status),
    bytes: bytes ? Number(bytes) : null,
    wasUploading: uploading !== undefined,
    queuedMs: Number(queued),
    isByRule: rule !== undefined,
  };
}

/** Whether the dyno gave no response, or one that was malformed or incomplete. */
export function isBrokenResponse({ code, serviceMs, queuedMs }: LoggedRequest): boolean {
  if (code === 'H18') return (serviceMs ?? 0) + queuedMs < CUT_STREAM_MS_MIN;
  return code === 'H13' || code === 'H17' || code === 'H25';
}

/** Escapes quotes in client-controlled text so that it cannot inject log fields. */
function quotable(text: string): string {
  const short = text.slice(0, PATH_CHARS_MAX);
  return short.includes('"') ? short.replaceAll('"', '%22') : short;
}

/** Writes `TLSv1.3` as `tls1.3`. */
export function tlsFields(version: string | null): string {
  return version === null ? '' : ` tls=true tls_version=${version.toLowerCase().replace('v', '')}`;
}

function inMs(ms: number | null): string {
  return ms === null ? '' : `${Math.round(ms)}ms`;
}
