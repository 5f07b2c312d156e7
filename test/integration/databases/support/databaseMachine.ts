import assert from 'node:assert/strict';
import { join } from 'node:path';
import { z } from 'zod';
import { loadDatabaseImages, type DatabaseImage } from '../../../programs/databases/images';
import type { RunningEngine } from '../../../programs/docker/engine';
import { execIn } from '../../../programs/docker/exec';
import { importResticImage } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { ComposeMachine } from '../../compose/support/composeMachine';

const createdSchema = z.object({
  backup: z.object({
    manifest: z.object({ id: z.string(), incomplete: z.array(z.string()).optional() }),
  }),
});

/** A machine with Compose and real databases, and the command line for its cluster `shop`. */
export class DatabaseMachine {
  readonly cli: CliWorkspace;

  private constructor(readonly machine: ComposeMachine) {
    this.cli = new CliWorkspace(join(machine.site.folder, 'cli'), {
      PASSPHRASE: 'a long passphrase',
    });
  }

  /** Call `remove` at the end. */
  static make(...images: DatabaseImage[]): Promise<DatabaseMachine> {
    return DatabaseMachine.makeOn(undefined, ...images);
  }

  /** @param own default: the engine that the tests of this process share */
  static async makeOn(own: RunningEngine | undefined, ...images: DatabaseImage[]) {
    const made = new DatabaseMachine(await ComposeMachine.make(own));
    const { engine } = made.machine;
    const known = await engine.docker('images', '--format', '{{.Repository}}:{{.Tag}}');
    await loadDatabaseImages(engine, ...images.filter((one) => !known.split('\n').includes(one)));
    await made.configure();
    return made;
  }

  /** Databases are found, and may be paused, unless the fields say otherwise. */
  configure(fields: object = {}): Promise<void> {
    const { host } = this.machine.engine;
    // A busy machine needs longer than the default pause for a server's files, which are then read live.
    const timeouts = { pause: 120 };
    const shop = { system: 'docker', host, timeouts, ...fields };
    return this.cli.configure({ shop });
  }

  /** The calling suite needs `useQuickResticKeys` or `ensureRestic`. */
  async configureIncremental(fields: object = {}): Promise<void> {
    await importResticImage(this.machine.engine);
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    await this.configure({ incremental: true, encryption, ...fields });
  }

  /** Runs a script in a container. */
  exec(container: string, script: string): Promise<string> {
    return execIn(this.machine.engine, container, 'sh', '-c', script);
  }

  /** Returns the output of a script, as soon as it succeeds. */
  until(container: string, script: string): Promise<string> {
    return waitFor(script, () => this.exec(container, script), {
      timeoutMs: 180_000,
      everyMs: 250,
    });
  }

  /** Makes a complete backup, and returns its ID. The images stay on the engine, as if in a registry. */
  backUp(...args: string[]): Promise<string> {
    return this.backUpWithImages('--no-part', 'images', ...args);
  }

  async backUpWithImages(...args: string[]): Promise<string> {
    const { out, err } = await this.cli.run(['backup', 'shop', '--json', ...args]);
    const { data } = createdSchema.safeParse(out === '' ? undefined : JSON.parse(out));
    assert.ok(data && data.backup.manifest.incomplete === undefined, err + out);
    return data.backup.manifest.id;
  }

  tryRestore(backup: string, ...args: string[]) {
    return this.cli.run(['restore', backup, '--to', 'shop', '--yes', ...args]);
  }

  /** @returns all that it has printed */
  async restore(backup: string, ...args: string[]): Promise<string> {
    const { code, out, err } = await this.tryRestore(backup, ...args);
    assert.equal(code, 0, err + out);
    return err + out;
  }

  remove(): Promise<void> {
    return this.machine.remove();
  }
}
