import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startEngine } from '../../../programs/docker/engine';
import { temporaryFolder } from '../../../programs/folders';
import { SeededRandom } from '../../../support/random/seededRandom';
import { repeatText, seedsOf } from '../../../support/random/rounds';
import { fillSwarm, IMAGES, readSwarmState } from '../../../support/random/swarmState';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

describe('Docker Swarm: random swarms, backed up and restored to an empty one', function () {
  this.timeout(180_000);

  for (const seed of seedsOf(2)) {
    it(`have the same contents afterwards (seed ${seed})`, async () => {
      const folder = await temporaryFolder('swarm-random');
      const start = async () => {
        const engine = await startEngine({ hostname: 'node1' });
        await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
        for (const image of IMAGES) await engine.importEmpty(image);
        return engine;
      };
      const started = await Promise.allSettled([start(), start()]);
      const engines = started.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
      try {
        const [source, target] = engines;
        assert.ok(source && target, JSON.stringify(started));
        const draw = new SeededRandom(seed);
        await fillSwarm(source, draw);
        const at = new CliWorkspace(join(folder.path, 'place'), { PASS: 'a passphrase' });
        const encryption = draw.chance(0.5) ? { encryption: { passphrase: { env: 'PASS' } } } : {};
        await at.configure({
          from: { system: 'swarm', host: source.host, secretValues: false, ...encryption },
          to: { system: 'swarm', host: target.host, secretValues: false, ...encryption },
        });
        const before = await readSwarmState(source);
        const { id } = outputSchemas.create.parse(await at.json(['backup', 'from'])).backup
          .manifest;
        const args = [
          'restore',
          id,
          '--to',
          'to',
          '--accept',
          'nodeLabelGone',
          '--no-safety-backup',
        ];
        const { code, out, err } = await at.run([...args, '--yes']);
        assert.equal(code, 0, `${repeatText(seed)}\n${out}${err}`);
        assert.deepEqual(await readSwarmState(target), before, repeatText(seed));
      } finally {
        await Promise.all(engines.map((engine) => engine.stop()));
        await folder.remove();
      }
    });
  }
});
