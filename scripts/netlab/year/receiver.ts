/* Receives webhooks at the URL in its argument, and prints each body as a line. It exits when stdin closes. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const { hostname, port } = new URL(process.argv[2] ?? '');
process.stdin.on('end', () => process.exit(0)).resume();
createServer((request, response) => {
  text(request).then(
    (body) => process.stdout.write(`${body}\n`, () => response.end()),
    () => response.destroy(),
  );
}).listen(Number(port), hostname);
