import { ADDRESS, HTTPS_PORT, mustHold, type Program } from '../home.ts';

const APP = 'site-caddy';
const NAME = 'blog.home.arpa';

export const site: Program = {
  about: 'A site answers over HTTPS behind its own Caddy',
  programs: ['caddy'],
  keeper: APP,
  async setUp({ lab }) {
    await lab.first.kith('domains:add', NAME, '-a', APP);
  },
  async use(home) {
    const ways = [`:80:${ADDRESS}:8001`, `:443:${ADDRESS}:${HTTPS_PORT}`].flatMap((way) => [
      '--connect-to',
      way,
    ]);
    mustHold(
      await home.curl(...ways, '--insecure', '-iL', '--max-redirs', '1', `http://${NAME}/`),
      'Caddy',
      'behind caddy',
    );
  },
};
