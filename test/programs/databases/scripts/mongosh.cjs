// Runs mongosh from the bundle next to this file. The first run, while the image is built, saves V8's compiled code.
// Compiling would otherwise be two thirds of the time of each short command.
const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const { wrap } = require('node:module');
const { Script } = require('node:vm');

const bundle = `${__dirname}/bundle.js`;
const compiled = `${bundle}.compiled`;
const cachedData = existsSync(compiled) ? readFileSync(compiled) : undefined;
const script = new Script(wrap(readFileSync(bundle, 'utf8')), { filename: bundle, cachedData });
if (cachedData === undefined) {
  process.on('exit', () => writeFileSync(compiled, script.createCachedData()));
}
script.runInThisContext()(exports, require, module, bundle, __dirname);
