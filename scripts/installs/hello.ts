import { readScript } from '../../outside/read-script.ts';

export const DEPLOY_HELLO: string = readScript(import.meta.dirname, 'deploy-hello.sh');

export const MOUNT_VOLUME = `kith volumes:create data --peer "$(hostname)" -a hello; kith volumes:mount data web:/app/data -a hello`;

export function getHello(port: number): string {
  return `curl -fsS -m 10 http://hello.localhost:${port}/`;
}

export function inDyno(command: string): string {
  return `kith ps:exec -a hello -- '${command}'`;
}
