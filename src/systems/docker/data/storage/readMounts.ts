import { posix } from 'node:path';
import { parseMountTable } from '../../../../core/util/mountTable';
import { isWithin } from '../../../../core/util/posixPaths';
import { withTimeLimit } from '../../../../core/util/timeLimit';
import type { DockerEngine } from '../../engine/engine';
import { readEngineResponse } from '../../engine/responseText';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import { withProgramOutput } from '../../helperContainers/machineProgram';
import type { NodeMounts } from '../../objects/storage';

const MACHINE = '/machine';
const PURPOSE = 'list the mounts of its machine';
const TIMEOUT_MS = 30_000;
const MAX_BYTES = 16 << 20;

/** Reads what an engine's machine has mounted. The archive API can't, because the files of `/proc` have no size. */
export async function readMounts(
  engine: DockerEngine,
  helpers: HelperContainers,
  signal: AbortSignal,
): Promise<NodeMounts> {
  const program = {
    command: ['/usr/bin/cat', '/proc/sys/kernel/random/boot_id', '/proc/self/mountinfo'],
    mounts: [{ folder: '/', target: MACHINE }],
  };
  const request = { purpose: PURPOSE, signal: withTimeLimit(signal, TIMEOUT_MS) };
  const limits = { where: engine.where, purpose: PURPOSE, size: MAX_BYTES, time: TIMEOUT_MS };
  return parseMounts(
    await withProgramOutput(engine, helpers, program, request, (output) =>
      readEngineResponse(output, limits),
    ),
  );
}

function parseMounts(text: string): NodeMounts {
  const [bootId = ''] = text.split('\n', 1);
  const entries = parseMountTable(text)
    .filter(({ point }) => isWithin(point, MACHINE))
    .map((entry) => ({ ...entry, point: posix.join('/', entry.point.slice(MACHINE.length)) }));
  return { bootId, entries };
}
