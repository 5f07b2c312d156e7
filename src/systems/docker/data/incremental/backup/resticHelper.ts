import type { HelperShell } from '../../../../../core/ports';
import { resticErrors } from '../../../../../restic/errors';
import { versionProblem } from '../../../../../restic/output';
import type { HelperContainers, HelperMount } from '../../../helperContainers/helperContainers';
import type { DockerEngine } from '../../../engine/engine';
import { runInContainer } from '../../../engine/exec';
import type { Definition } from '../../../archive/layout';
import { machinePathOf } from '../../../objects/folders/folder';
import { dataPathOf } from './dataPaths';
import { withRunningHelper } from '../../../helperContainers/runningHelper';

/** Where restic's helper containers run. */
export interface HelperHost {
  node: string;
  engine: DockerEngine;
  helpers: HelperContainers;
  image: string;
  /** They use a bucket. */
  needsNetwork: boolean;
}

const WRITE_CAPABILITIES = ['CHOWN', 'FOWNER', 'FSETID', 'SETFCAP', 'MKNOD'];

/** Runs work with a container that has restic, and these volumes and folders read-only. */
export function withResticHelper<T>(
  host: HelperHost,
  contents: readonly Definition[],
  signal: AbortSignal,
  work: (shell: HelperShell) => Promise<T>,
): Promise<T> {
  const mounts = contents.map((one) => ({
    ...(one.kind === 'folder' ? { folder: machinePathOf(one) } : { volume: one.name }),
    target: dataPathOf(one),
  }));
  return withResticOn(host, mounts, signal, work);
}

/** Runs work with a container that has restic, and these mounts. */
export function withResticOn<T>(
  host: HelperHost,
  mounts: readonly HelperMount[],
  signal: AbortSignal,
  work: (shell: HelperShell) => Promise<T>,
): Promise<T> {
  const { engine, node, image, needsNetwork } = host;
  const writes = mounts.some(({ writable }) => writable);
  const HostConfig = {
    NetworkMode: needsNetwork ? 'host' : 'none',
    CapDrop: ['ALL'],
    CapAdd: ['DAC_OVERRIDE', ...(writes ? WRITE_CAPABILITIES : [])],
  };
  const failure = (problem: string) =>
    resticErrors.noHelper({
      message: `The image ${image} on ${node} ${problem}, but needs restic 0.18 or later and a shell.`,
    });
  const request = {
    mounts,
    HostConfig,
    greeting: 'restic version',
    noShell: () => failure('has no shell'),
  };
  return withRunningHelper(host, request, signal, (container, version) => {
    const problem = versionProblem(version);
    if (problem !== undefined) throw failure(problem);
    return work((command) =>
      runInContainer(engine, container, { ...command, purpose: 'run restic' }),
    );
  });
}
