import assert from 'node:assert/strict';
import type { BackupFile } from '../../../src/core/model/model';
import { recordEngine } from '../../support/bystanders/docker';
import { recordFolder } from '../../support/bystanders/files';
import { everyOperation } from '../../support/bystanders/operations';
import { type PrintedPlan, shownBy } from '../../support/bystanders/plans';
import { Scene } from '../../support/bystanders/scene';
import { combineRecorders, findDifferences, isAtOrBelow } from '../../support/bystanders/watch';
import { inVolume } from '../swarm/support/adapterFixture';
import { ComposeMachine } from './support/composeMachine';
import { type InterruptedProject, startInterruptedProject } from './support/interruptedProject';

/** The service has the engine's socket, and leaves a trace in a mounted folder at each start. */
const project = (logs: string) => `services:
  web:
    image: shell:1
    command: [sh, -c, 'hostname >> /logs/starts; trap exit TERM; sleep 100000 & wait']
    restart: always
    volumes: ['data:/data', './files:/files', '${logs}:/logs', '/run/docker.sock:/docker.sock']
  idle:
    image: shell:1
    command: [sleep, '100000']
    stop_grace_period: 0s
    volumes: ['data:/data']
volumes: { data: {} }
`;

describe('A Compose project beside another project, a stopped container and a loose volume', () => {
  everyOperation(
    async () => {
      const machine = await ComposeMachine.make();
      const { engine, srv } = machine;
      await machine.write({ 'shop/files/f': '', 'shop-old/files/f': '', 'unmounted/f': '' });
      // The restore starts this service again, so its traces are not recorded.
      const logs = `${machine.site.folder}/logs`;
      await machine.up('shop', project(logs));
      await machine.up('shop-old', project('./logs'));
      await machine.compose('shop', ['stop', 'idle']);
      return {
        entry: {
          system: 'docker',
          host: engine.host,
          folders: { include: [srv], exclude: [logs] },
          databases: false,
        },
        record: combineRecorders(
          () => recordEngine(engine),
          () => recordFolder(`folder/node1${srv}`, srv),
        ),
        async write(value) {
          for (const volume of ['shop_data', 'shop-old_data', 'shop_data2'])
            await inVolume(engine, volume, `echo ${value} | tee f > ${value}`);
          for (const folder of ['shop/files', 'shop-old/files', 'unmounted'])
            await machine.write({ [`${folder}/f`]: value, [`${folder}/${value}`]: value });
        },
        stop: () => machine.remove(),
      };
    },
    {
      selection: ['volume/node1/shop_data'],
      settings: {
        folders: ['manage', 'folders', 'prod', '--exclude', '/srv/films'],
        excludeInVolumes: ['manage', 'folders', 'prod', '--exclude', 'volume/node1/shop_data/tmp'],
        databases: ['manage', 'databases', 'prod', '--dump'],
      },
    },
  );
});

describe('The ways out of a killed restore, beside a volume that was not selected', () => {
  let interrupted: InterruptedProject;
  let scene: Scene;
  let backupId: string;
  let selection: string[];

  before(async () => {
    interrupted = await startInterruptedProject();
    const { engine, srv } = interrupted.machine;
    selection = ['a', 'b'].map((name) => `folder/node1${srv}/shop/${name}`);
    scene = await Scene.make({
      entry: interrupted.cluster,
      record: combineRecorders(
        () => recordEngine(engine),
        () => recordFolder(`folder/node1${srv}`, srv),
      ),
      stop: () => interrupted.remove(),
    });
    backupId = (await scene.run<{ backup: BackupFile }>(['backup', 'prod'])).backup.manifest.id;
  });
  after(() => scene.remove());

  for (const way of ['--go-back', '--finish'])
    it(`change nothing else with ${way}`, async () => {
      await interrupted.write('live');
      const choices = [...selection.flatMap((path) => ['--only', path]), '--conflict', 'replace'];
      const args = ['restore', backupId, ...choices];
      const { changes = [] } = shownBy((await scene.dryRun<{ plan: PrintedPlan }>(args)).plan);
      const recorded = await scene.record();
      const halfway = interrupted.halfway();
      const { child, result } = scene.start([...args, '--yes']);
      const proceed = await Promise.race([halfway, result]);
      assert.ok(typeof proceed === 'function', JSON.stringify(proceed));
      child.kill('SIGKILL');
      proceed();
      await result;

      await scene.run(['repair', 'prod', way, '--yes']);

      const mayDiffer = ['backup', 'copy', ...(way === '--finish' ? changes : ['process'])];
      const differences = findDifferences(recorded, await scene.record());
      assert.deepEqual(
        differences.filter(({ path }) => !isAtOrBelow(path, mayDiffer)),
        [],
      );
      const states = way === '--finish' ? ['live', 'backup'] : ['live'];
      assert.deepEqual(await interrupted.states(), states);
    });
});
