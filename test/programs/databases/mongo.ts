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

/** conda-forge has no shell, so this is MongoDB's own package of npm, with the Node.js that runs the tests. */
const SHELL: Layer = {
  build: `
mkdir -p opt/mongosh usr/bin
cp "$node" opt/mongosh/node
npm install --prefix opt/mongosh --ignore-scripts --omit=optional --no-audit --no-fund mongosh@2.12.0
find opt/mongosh -type f \\( -name '*.map' -o -name '*.ts' -o -name '*.md' \\) -delete
echo '#!/bin/sh
exec /opt/mongosh/node --no-warnings /opt/mongosh/node_modules/mongosh/bin/mongosh.js "$@"' > usr/bin/mongosh
chmod +x usr/bin/mongosh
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
