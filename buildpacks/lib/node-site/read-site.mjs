// Reads static.json. When run as a script with the file's path, prints the site root or an error.
import { existsSync, readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { parseSite } from './site.mjs';

/** A missing file gives the defaults. @throws {Error} with a message for the user */
export function readSite(file, env) {
  if (!existsSync(file)) return parseSite({}, env);
  const text = new TextDecoder().decode(readFileSync(file));
  let json;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new Error(`it is not valid JSON (${error.message.replaceAll(/\s+/g, ' ')})`, { cause: error });
  }
  return parseSite(json, env);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  try {
    const { root, notes } = readSite(process.argv[2] ?? '', {});
    for (const note of notes) console.error(note);
    console.log(root ?? '');
  } catch (error) {
    console.error(`Cannot read static.json: ${error.message}.`);
    process.exit(1);
  }
}
