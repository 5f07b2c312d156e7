import { swarm } from '../../../../src/systems/docker/swarmDefinition';
import { waitFor } from '../../../programs/wait';
import { APPLICATION_COMMAND, JOURNAL_FOLDER } from '../../../support/sequences/application';
import { startDocker } from '../../../support/sequences/dockerPlatform';
import { PLACES } from '../../../support/sequences/files';
import { describeSequences } from '../../../support/sequences/realWorld';

const STACK = 'com.docker.stack.namespace=app';
const SERVICE = [
  '--name=app_main',
  `--label=${STACK}`,
  `--container-label=${STACK}`,
  '--no-resolve-image',
  '--stop-signal=SIGTERM',
  '--restart-delay=100ms',
  ...PLACES.map((place) => `--mount=src=app_${place},dst=/${place},volume-label=${STACK}`),
  `--mount=type=bind,src=${JOURNAL_FOLDER},dst=/journal`,
  'shell:1',
  ...APPLICATION_COMMAND,
];

interface Service {
  Spec: { Mode: { Replicated: { Replicas: number } } };
}

interface Node {
  Description: { Hostname: string };
  Status: { State: string };
}

interface Task {
  DesiredState: string;
  Status: { State: string };
}

describeSequences('a swarm', async () => {
  const { engine, base, list, deleteVolume, hostName } = await startDocker();
  await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
  const ofStack = { label: [STACK] };
  const service = async () => (await list<Service>('/services', ofStack))[0];
  const until = (subject: string, probe: () => Promise<boolean>) =>
    waitFor(subject, async () => (await probe()) || undefined, { timeoutMs: 180_000 });
  const untilReady = async () => {
    await until('the node', async () => {
      const [node] = await list<Node>('/nodes', {});
      return node?.Status.State === 'ready' && node.Description.Hostname === hostName();
    });
  };
  return {
    ...base,
    definition: swarm,
    async start() {
      if (await service()) await engine.docker('service', 'scale', '--detach', 'app_main=1');
      else await engine.docker('service', 'create', '--detach', ...SERVICE);
    },
    async remove(removal) {
      if (await service()) await engine.docker('service', 'rm', 'app_main');
      await until(
        'the tasks to end',
        async () => (await list('/containers/json', ofStack)).length === 0,
      );
      // Its volumes are no shares, so they stay unless their files are deleted.
      if (removal === 'files') await Promise.all(PLACES.map(deleteVolume));
    },
    restartEngine: () => base.restartEngine().then(untilReady),
    renameHost: () => base.renameHost().then(untilReady),
    async isRunning() {
      const replicas = (await service())?.Spec.Mode.Replicated.Replicas ?? 0;
      const tasks = await list<Task>('/tasks', {});
      const running = tasks.filter(({ Status }) => Status.State === 'running');
      const isSettled =
        running.length === replicas &&
        running.every(({ DesiredState }) => DesiredState === 'running');
      return isSettled ? replicas > 0 : undefined;
    },
  };
});
