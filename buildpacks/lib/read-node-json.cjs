// Reads a JSON file.
// When run as a script with a file's path, prints what is wrong with the file.
const { readFileSync } = require('node:fs');

/** @throws {SyntaxError} with the number of the invalid line */
exports.readJson = (file) => {
  const text = new TextDecoder().decode(readFileSync(file));
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new SyntaxError(describeFlaw(text, cause), { cause });
  }
};

function describeFlaw(text, { message }) {
  const at = validLength(text);
  const before = text.slice(0, at).trimEnd();
  const lineOf = (start) => `Line ${start.split('\n').length}`;
  if (at === text.length) return `${lineOf(before)}: The file ends too early.`;
  if (before.endsWith(',') && '}]'.includes(text[at]))
    return `${lineOf(before)}: JSON allows no comma before "${text[at]}".`;
  const reason = /^(?:\/[/*]|#)/.test(text.slice(at))
    ? 'JSON allows no comments'
    : message.replace(/(?: in JSON)? at position.*|, (?:\.\.\.)?".*/s, '').replaceAll(/\s+/g, ' ');
  return `${lineOf(text.slice(0, at))}: ${reason}.`;
}

/** The length of the longest start of `text` that valid JSON could have. V8 names a position only for some errors. */
function validLength(text) {
  let [valid, invalid] = [0, text.length + 1];
  while (invalid - valid > 1) {
    const middle = Math.floor((valid + invalid) / 2);
    if (couldGoOn(text.slice(0, middle))) valid = middle;
    else invalid = middle;
  }
  return valid;
}

function couldGoOn(start) {
  try {
    JSON.parse(start);
    return true;
  } catch ({ message }) {
    return (
      message.startsWith('Unexpected end') ||
      Number(/JSON at position (\d+)/.exec(message)?.[1]) >= start.length
    );
  }
}

if (require.main === module) {
  try {
    exports.readJson(process.argv[2]);
  } catch (error) {
    console.log(error.message);
  }
}
