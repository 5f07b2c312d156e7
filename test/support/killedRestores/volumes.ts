import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inVolume } from '../../integration/swarm/support/adapterFixture';
import type { RunningEngine } from '../../programs/docker/engine';
import { engineRequest } from '../swarm/engineApi';
import type { Name, Subject } from './subject';

type Objects = Pick<Subject, 'read' | 'write' | 'remove'>;

function readInVolume(engine: RunningEngine, volume: string, file: string) {
  const path = join(engine.dataRoot, 'volumes', volume, '_data', file);
  return readFile(path, 'utf8').catch(() => undefined);
}

/** Each object is a volume with one file. `added` is a file in `other`, because a new volume puts a cluster at risk. */
export function volumesOf(engine: RunningEngine): Objects {
  const volumeOf = (name: Name) => (name === 'added' ? 'other' : name);
  return {
    read: (name) => readInVolume(engine, volumeOf(name), name),
    // With another time, a file would differ from the backup although it has the same value.
    write: (name, value) =>
      inVolume(engine, volumeOf(name), `printf ${value} > ${name}; touch -d @1000000000 ${name} .`),
    remove: (name) => engineRequest(engine.socket, 'DELETE', `/volumes/${name}`),
  };
}

/** Each object is a file in this volume. */
export function filesOf(engine: RunningEngine, volume: string): Objects {
  return {
    read: (name: Name) => readInVolume(engine, volume, name),
    write: (name, value) => inVolume(engine, volume, `printf ${value} > ${name}`),
    remove: (name) => inVolume(engine, volume, `rm ${name}`),
  };
}
