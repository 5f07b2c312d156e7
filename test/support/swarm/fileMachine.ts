import type { MachineFiles } from '../../../src/systems/docker/compose/files/machineFiles';
import type { FileMachine } from '../../../src/systems/docker/compose/files/readProjectFiles';

/** A mock of the machine `node1` with these files. `*.old` is excluded. */
export function machineWith(texts: Record<string, string>): FileMachine {
  const read: MachineFiles['read'] = (path) => {
    const text = texts[path];
    if (text === undefined) return Promise.resolve({ state: 'missing' });
    const header = { Mode: 0o600, UID: 0, GID: 0 };
    return Promise.resolve({
      state: 'read',
      header,
      modified: new Date(0),
      bytes: Buffer.from(text),
    });
  };
  const paths = {
    realPath: (path: string) => Promise.resolve(path),
    parents: () => Promise.resolve([]),
  };
  const own = { dockerData: undefined, backupFolder: undefined };
  const machine = { node: 'node1', files: { read, paths }, own, exclude: ['*.old'] };
  return { ...machine, withValues: false } as unknown as FileMachine;
}
