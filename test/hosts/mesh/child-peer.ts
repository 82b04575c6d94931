import { createInterface } from 'node:readline';
import { type Member, memberOf, startPeer } from './peers.ts';

// A peer that runs as a child process and reads member lists from stdin, one JSON line each. It echoes frames and
// channels, and sends gossip on "ops" back as frames.
const [seed = '', port = '0'] = process.argv.slice(2);
const mesh = await startPeer({ seed: Buffer.from(seed, 'hex'), port: Number(port) });
mesh.onFrame((from, frame) => void mesh.send(from, frame));
mesh.subscribe('ops', (from, data) => void mesh.send(from, data));
mesh.serve('echo', (channel) => channel.pipe(channel));
process.stdout.write(`${JSON.stringify(memberOf(mesh))}\n`);
for await (const line of createInterface(process.stdin)) mesh.setMembers(JSON.parse(line) as Member[]);
