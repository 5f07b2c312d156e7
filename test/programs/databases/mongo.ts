/** Follows the Dockerfile of docker-library/mongo. */
import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

const PROGRAMS: Layer = {
  conda: { specs: ['mongodb=8.0', 'mongo-tools=100'], prefix: '/usr' },
  build: `
take usr bin/mongod
for name in mongodump mongorestore mongoexport; do cp "$from"/bin/$name usr/bin; done
`,
};

/** The shell imports these only for features that no test uses, and npm does not install them. */
const NOT_INSTALLED = [
  '@babel/preset-typescript',
  '@tootallnate/quickjs-emscripten',
  'bindings',
  'cpu-features',
  'electron',
  'ipv6-normalize',
  'source-map',
];

/**
 * conda-forge has no shell, so this is MongoDB's own package of npm, with the Node.js that runs the tests. The shell and
 * its driver are bundled, as in the original: their 10,000 files would be slow to unpack, and to load at each start.
 */
const SHELL: Layer = {
  scripts: { 'opt/mongosh/mongosh': 'mongoshStart.sh', 'opt/mongosh/mongosh.cjs': 'mongosh.cjs' },
  build: `
mkdir -p usr/bin usr/lib
cp $(ldd "$node" | awk '/libatomic/ { print $3 }') usr/lib
echo '#!/bin/sh
exec /opt/mongosh/mongosh "$@"' > usr/bin/mongosh
chmod +x usr/bin/mongosh
cd opt/mongosh
cp "$node" node
npm install --prefix "$from" --ignore-scripts --omit=optional --no-audit --no-fund mongosh@2.12.0
bundle() {
  "$esbuild" "$from/node_modules/$1" --outfile="$2" --bundle --platform=node --supported:dynamic-import=false \\
    --log-level=error ${NOT_INSTALLED.map((name) => `--external:${name}`).join(' ')}
}
bundle @mongosh/cli-repl/lib/run.js bundle.js
bundle mongodb node_modules/mongodb/index.js
# Without a network, the shell can't report this start to its makers.
HOME="$from" unshare --net ./mongosh --nodb --quiet --eval 'print(1)'
`,
};

const START: Layer = {
  scripts: { 'usr/local/bin/docker-entrypoint.sh': 'mongo.sh' },
  build: 'account mongodb /data/db; owned 755 data/db data/configdb',
};

export const MONGO: Image = {
  layers: [BASE, PROGRAMS, SHELL, START],
  config: {
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['mongod'],
    Env: [`PATH=${PATH}`, 'MONGO_MAJOR=8.0', 'HOME=/data/db'],
    Volumes: { '/data/db': {}, '/data/configdb': {} },
    ExposedPorts: { '27017/tcp': {} },
  },
};
