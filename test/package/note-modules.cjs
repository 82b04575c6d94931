/* For `node --require`: appends the program and URL of each module that it loads to the file in KITH_MODULES_FILE. */
'use strict';
const { appendFileSync } = require('node:fs');
const { registerHooks } = require('node:module');

registerHooks({
  load(url, context, next) {
    if (url.startsWith('file:')) appendFileSync(process.env.KITH_MODULES_FILE, `${process.argv[1]} ${url}\n`);
    return next(url, context);
  },
});
