/* A set-up file of vitest. The simulator has no deadlines, so it takes the CPU time that other tests leave unused. */
import { constants, getPriority, setPriority } from 'node:os';

setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
