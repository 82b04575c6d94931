import { z } from 'zod';
import { app, processType, type BodySchemas } from '../body-fields.ts';
import { PORT_NUMBER_MAX, PORT_NUMBER_MIN, type InternalPortBody } from './port-types.ts';

const time = z.number().int().nonnegative();
const seen = z.object({ ms: time, n: time });
const number = z.number().int().min(PORT_NUMBER_MIN).max(PORT_NUMBER_MAX);

export const internalPortBodies: BodySchemas<InternalPortBody> = {
  'port.set': z.object({ app, type: processType, number: number.nullable(), seen: seen.optional() }),
};
