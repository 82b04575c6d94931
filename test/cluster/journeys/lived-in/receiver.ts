/* Receives logs and notifications on the lab's laptop, and prints the path of each request. */
import { createServer } from 'node:http';

process.stdin.on('end', () => process.exit(0)).resume();
createServer((request, response) => {
  process.stdout.write(`${request.url}\n`);
  request.resume().on('end', () => response.writeHead(204).end());
}).listen(80);
