import { join } from 'node:path';
import { mustHold, type Program } from '../home.ts';

const SERVICE = 'urn:schemas-upnp-org:service:ContentDirectory:1';
/** Asks as a television does. */
const DISCOVER = `
import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.settimeout(3)
lines = ['M-SEARCH * HTTP/1.1', 'HOST: 239.255.255.250:1900', 'MAN: "ssdp:discover"', 'MX: 1', 'ST: ${SERVICE}', '', '']
s.sendto('\\r\\n'.join(lines).encode(), ('239.255.255.250', 1900))
print(s.recv(2000).decode())`;
const RECORD = `
import sys, wave
with wave.open(sys.argv[1], 'wb') as song:
    song.setparams((2, 2, 44100, 0, 'NONE', ''))
    song.writeframes(b'tune' * 44100)`;
/** MiniDLNA lists the folders under the id 64. */
const BROWSE = `<Envelope><Body><u:Browse xmlns:u="${SERVICE}"><ObjectID>64</ObjectID><BrowseFlag>BrowseDirectChildren</BrowseFlag><Filter>*</Filter></u:Browse></Body></Envelope>`;

export const media: Program = {
  about: 'MiniDLNA is found by multicast, and plays new songs from a NAS',
  programs: ['minidlnad'],
  async use(home, marks) {
    const [, server] = /location: (http:\/\/[^/]+)/i.exec(await home.run('python3', '-c', DISCOVER)) ?? [];
    const songs = await home.curl(
      '-H',
      `SOAPAction: "${SERVICE}#Browse"`,
      '-d',
      BROWSE,
      `${server}/ctl/ContentDir`,
    );
    const mark = marks.at(-1) ?? '';
    // MiniDLNA misses a file that arrives just after its first scan, so each attempt writes the song again.
    if (!songs.includes(mark)) await home.run('python3', '-c', RECORD, join(home.nas, `${mark}.wav`));
    mustHold(songs, ...marks);
    mustHold(await home.curl(`${server}${/\/MediaItems\/[\w.]+/.exec(songs)?.[0]}`), 'WAVE', 'tunetune');
  },
};
