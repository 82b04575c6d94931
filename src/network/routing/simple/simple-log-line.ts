import { visibleText } from '../../../lib/text/visible-text.ts';
import { ByteWriter } from '../http1/byte-writer.ts';
import { tlsFields } from '../../../lib/reports/router-log-line.ts';
import { SimpleRequest } from './simple-request.ts';
import type { SimpleResponse } from './simple-response.ts';

const PATH = ByteWriter.of('at=info method=GET path="');
const HOST = ByteWriter.of('" host=');
const ID = ByteWriter.of(' request_id=');
const FWD = ByteWriter.of(' fwd="');
const STATUS = ByteWriter.of('ms status=');
const BYTES = ByteWriter.of(' bytes=');

export function dynoPart(name: string): ByteWriter {
  return ByteWriter.of(`" dyno=${visibleText(name)} connect=0ms service=`);
}

const endings = new Map<string | null, ByteWriter>();

/** @param tlsVersion null for plain HTTP */
export function endingPart(tlsVersion: string | null): ByteWriter {
  let ending = endings.get(tlsVersion);
  if (ending === undefined) {
    ending = ByteWriter.of(` protocol=${tlsVersion === null ? 'http' : 'https'}${tlsFields(tlsVersion)}`);
    endings.set(tlsVersion, ending);
  }
  return ending;
}

/** Writes the result of `routerLogLine`. Takes the results of `dynoPart` and `endingPart`. */
export function addSimpleLogLine(
  out: ByteWriter,
  request: SimpleRequest,
  response: SimpleResponse,
  serviceMs: number,
  dyno: ByteWriter,
  ending: ByteWriter,
): void {
  out.add(PATH);
  out.addPart(request.out, SimpleRequest.targetStart, request.targetEnd);
  out.add(HOST);
  out.addPart(request.out, request.hostStart, request.hostEnd);
  out.add(ID);
  out.addPart(request.out, request.idStart, request.idEnd);
  out.add(FWD);
  out.addPart(request.out, request.addressStart, request.addressEnd);
  out.add(dyno);
  out.addInteger(Math.round(serviceMs));
  out.add(STATUS);
  out.addInteger(response.status);
  out.add(BYTES);
  out.addInteger(response.bodyBytes);
  out.add(ending);
}
