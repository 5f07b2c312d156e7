import { posix } from 'node:path';
import { parseMountTable } from '../../../../core/util/mountTable';
import { isWithin } from '../../../../core/util/posixPaths';
import { withTimeLimit } from '../../../../core/util/timeLimit';
import { callEngine } from '../../engine/callEngine';
import { Demultiplexer } from '../../engine/demultiplex';
import type { DockerEngine } from '../../engine/engine';
import { readEngineResponse } from '../../engine/responseText';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import type { NodeMounts } from '../../objects/storage';

const MACHINE = '/machine';
const PURPOSE = 'list the mounts of its machine';
const TIMEOUT_MS = 30_000;
const MAX_BYTES = 16 << 20;

/** The machine's own `cat` runs without privileges, so no image is needed. */
const SETTINGS = {
  Entrypoint: ['/usr/bin/cat', '/proc/sys/kernel/random/boot_id', '/proc/self/mountinfo'],
  User: '65534:65534',
  HostConfig: {
    CapDrop: ['ALL'],
    ReadonlyRootfs: true,
    LogConfig: { Type: 'none' },
  },
};

/** Reads what an engine's machine has mounted. The archive API can't, because the files of `/proc` have no size. */
export async function readMounts(
  engine: DockerEngine,
  helpers: HelperContainers,
  signal: AbortSignal,
): Promise<NodeMounts> {
  const mounts = [
    { folder: '/usr', target: '/usr' },
    { folder: '/', target: MACHINE },
  ];
  const container = await helpers.createRunnable(mounts, SETTINGS, signal);
  try {
    return parseMounts(await outputOf(engine, container, withTimeLimit(signal, TIMEOUT_MS)));
  } finally {
    await helpers.remove(container);
  }
}

async function outputOf(engine: DockerEngine, container: string, signal: AbortSignal) {
  const { where } = engine;
  const request = { purpose: PURPOSE, signal };
  const query = { stream: true, stdout: true };
  const connection = await engine.attach(`/containers/${container}/attach`, { ...request, query });
  const output = connection.pipe(new Demultiplexer(where, () => undefined));
  connection.on('error', (error) => output.destroy(error));
  try {
    const [text] = await Promise.all([
      readEngineResponse(output, { where, purpose: PURPOSE, size: MAX_BYTES, time: TIMEOUT_MS }),
      callEngine(engine, (docker) => docker.getContainer(container).start(), request),
    ]);
    return text;
  } finally {
    connection.destroy();
  }
}

function parseMounts(text: string): NodeMounts {
  const [bootId = ''] = text.split('\n', 1);
  const entries = parseMountTable(text)
    .filter(({ point }) => isWithin(point, MACHINE))
    .map((entry) => ({ ...entry, point: posix.join('/', entry.point.slice(MACHINE.length)) }));
  return { bootId, entries };
}
