import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

const SQLITE: Layer = {
  debian: ['sqlite3', 'libsqlite3-0', 'libreadline8t64', 'zlib1g'],
  build: `
mkdir -p usr/bin usr/lib
cp "$from"/usr/bin/sqlite3 usr/bin
cp -a "$from"/usr/lib/*-linux-gnu usr/lib
`,
};

/** An application with a shell and `sqlite3`. It sleeps by default. */
export const SQLITE_APP: Image = {
  layers: [BASE, SQLITE],
  // A container's first process ignores SIGTERM by default, so the engine would wait ten seconds each time.
  config: { Cmd: ['sleep', '2147483647'], Env: [`PATH=${PATH}`], StopSignal: 'SIGKILL' },
};
