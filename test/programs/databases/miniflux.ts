import { PATH } from './base';
import { ensureImage, type Image, type Layer } from './layers';
import { postgres } from './postgres';

const PROGRAM: Layer = {
  debian: ['miniflux'],
  build: `
mkdir -p usr/bin
cp "$from"/usr/bin/miniflux usr/bin
`,
};

/** A feed reader that exits if its PostgreSQL does not answer at its start. The image also has `psql`, for jobs. */
const MINIFLUX: Image = {
  layers: [...postgres(17).layers, PROGRAM],
  config: {
    Cmd: ['miniflux'],
    Env: [`PATH=${PATH}`, 'LISTEN_ADDR=0.0.0.0:8080'],
    User: '65534',
    ExposedPorts: { '8080/tcp': {} },
  },
};

/** Returns the path of the image `miniflux:stable`, as `docker save` writes it. */
export function minifluxImageFile(): Promise<string> {
  return ensureImage('miniflux:stable', MINIFLUX);
}
