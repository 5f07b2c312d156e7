import { addAbortSignal, type Readable } from 'node:stream';
import { callEngine } from '../engine/callEngine';
import { Demultiplexer } from '../engine/demultiplex';
import type { DockerEngine } from '../engine/engine';
import type { HelperContainers, HelperMount } from './helperContainers';

interface MachineProgram {
  /** It begins with a path in the machine's `/usr`. */
  command: readonly string[];
  mounts: readonly HelperMount[];
  /** Whatever their owners and modes are. Otherwise it has no privileges. */
  readsAllFiles?: boolean;
}

/** Runs a program of an engine's machine in a container that has no network and can write nothing. So it needs no image. */
export async function withProgramOutput<T>(
  engine: DockerEngine,
  helpers: HelperContainers,
  { command, mounts, readsAllFiles = false }: MachineProgram,
  request: { purpose: string; signal: AbortSignal },
  read: (output: Readable) => Promise<T>,
): Promise<T> {
  const settings = {
    Entrypoint: command,
    User: readsAllFiles ? '0:0' : '65534:65534',
    HostConfig: {
      CapDrop: ['ALL'],
      ...(readsAllFiles && { CapAdd: ['DAC_READ_SEARCH'], SecurityOpt: ['label=disable'] }),
      ReadonlyRootfs: true,
      LogConfig: { Type: 'none' },
    },
  };
  const all = [{ folder: '/usr', target: '/usr' }, ...mounts];
  const container = await helpers.createRunnable(all, settings, request.signal);
  try {
    const query = { stream: true, stdout: true };
    const connection = await engine.attach(`/containers/${container}/attach`, {
      ...request,
      query,
    });
    const output = connection.pipe(new Demultiplexer(engine.where, () => undefined));
    connection.on('error', (error) => output.destroy(error));
    const [result] = await Promise.all([
      read(addAbortSignal(request.signal, output)),
      callEngine(engine, (docker) => docker.getContainer(container).start(), request),
    ]).finally(() => {
      connection.destroy();
      output.destroy();
    });
    return result;
  } finally {
    helpers.dismiss(container);
  }
}
