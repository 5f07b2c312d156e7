import assert from 'node:assert/strict';
import { readFile, readdir, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../../programs/docker/engine';
import type { SeededRandom } from '../../../support/random/seededRandom';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { type FoundFile, Model, type State } from './model';
import { Product } from './product';

/** How many backups of each kind the backup folder and the two locations keep. */
const COUNTS = [2, 3, 1];

const passphraseOf = (generation: number) => `passphrase number ${generation}`;

/** One cluster with a backup folder and two locations, and what can happen to them. */
export class Trial {
  private readonly at: CliWorkspace;
  private readonly product: Product;
  private readonly model: Model;
  /** Backups that another machine has made, and that can be imported. */
  private readonly spares: { state: State; path: string; isEncrypted: boolean }[] = [];
  private states = 0;
  /** Of the passphrase. 0: backups are not encrypted yet. */
  private generation = 0;

  constructor(
    folder: string,
    private readonly engine: RunningEngine,
    private readonly random: SeededRandom,
  ) {
    this.at = new CliWorkspace(folder);
    this.product = new Product(this.at);
    this.model = new Model(this.at.backupFolder, [join(folder, 'usb'), join(folder, 'nas')]);
  }

  /** Each returns false if it does not apply now. */
  readonly steps: Record<string, () => Promise<unknown>> = {
    'back up': () => this.backUp('complete'),
    'back up one object': () => this.backUp('partial'),
    'restore with a safety backup': () => this.restoreWithSafetyBackup(),
    import: () => this.import(),
    verify: () =>
      this.withFile(this.present(), ({ manifest }) => this.change('verify', manifest.id)),
    pin: () => this.withFile(this.present(), (file) => this.togglePin(file)),
    're-encrypt': () => this.reencrypt(),
    copy: () => this.change('manage', 'copy', 'prod'),
    prune: () => this.change('prune', 'prod', '--yes'),
    delete: () => this.withFile(this.present(), (file) => this.delete(file)),
    'damage a file': () => this.withFile(this.present(), (file) => this.damage(file)),
    'damage a copy': () => this.withFile(this.copies(), ({ path }) => truncate(path, 100)),
    'lose a file': () => this.withFile(this.present(), ({ path }) => rm(path)),
    'lose a file with its manifest': () => this.withFile(this.present(), (file) => this.lose(file)),
    'lose a copy': () => this.withFile(this.copies(), (file) => this.lose(file)),
    'empty the folder': () => this.emptyFolder(),
    acknowledge: () => this.acknowledge(),
  };

  async begin(): Promise<void> {
    await this.configure();
    for (const isEncrypted of [false, true, true]) await this.makeSpare(isEncrypted);
  }

  /** Asserts that all places agree with the model, and that their backup can be restored. */
  async check(): Promise<string> {
    await this.model.scan();
    const { verdict, state } = this.model.verdict();
    const shown = await this.product.recordedVerdicts();
    const [first] = Object.values(shown);
    for (const [place, one] of Object.entries(shown)) assert.deepEqual(one, first, place);
    const named = this.model.files.find(({ manifest }) => manifest.id === first?.backupId);
    assert.deepEqual([first?.state, named?.state], [verdict, state]);
    const expectedLive = { ...first, ...(this.model.hasGoneCopy(state) && { state: 'atRisk' }) };
    for (const [command, live] of Object.entries(await this.product.liveVerdicts()))
      assert.deepEqual(live, expectedLive, command);
    await this.enter(undefined);
    const { code, err } = await this.product.run('restore', 'prod', '--yes', '--no-safety-backup');
    assert.equal(code === 0, state !== undefined, err);
    assert.deepEqual(await this.configs(), state === undefined ? [] : [`state-${state.number}`]);
    await this.model.scan();
    return verdict;
  }

  private async configure(): Promise<void> {
    const { generation } = this;
    const [manualCount, ...counts] = COUNTS;
    this.at.env['PASSPHRASE'] = passphraseOf(generation);
    this.at.env['PASSPHRASE_FORMER'] = Array.from({ length: generation }, (_, at) =>
      passphraseOf(at),
    ).join('\n');
    await this.at.configure({
      prod: {
        system: 'swarm',
        host: this.engine.host,
        policy: { manualCount, smallerBy: 100 },
        copies: this.model.locations.map((to, at) => ({
          to,
          keep: { manualCount: counts[at] },
        })),
        ...(generation > 0 && { encryption: { passphrase: { env: 'PASSPHRASE' } } }),
      },
    });
  }

  private async configs(): Promise<string[]> {
    return (await this.engine.docker('config', 'ls', '--format', '{{.Name}}'))
      .split('\n')
      .filter(Boolean);
  }

  /** Puts the swarm into a state, or empties it. */
  private async enter(state: State | undefined): Promise<void> {
    const configs = await this.configs();
    if (configs.length > 0) await this.engine.docker('config', 'rm', ...configs);
    if (state !== undefined)
      await this.engine.docker('config', 'create', `state-${state.number}`, this.at.config);
  }

  private async newState(kind: State['kind']): Promise<State> {
    const state = { number: ++this.states, kind };
    await this.enter(state);
    return state;
  }

  /** Runs work of the product, and asserts that it deleted nothing that a policy keeps. */
  private async guarded(work: () => Promise<unknown>, added?: State): Promise<void> {
    const { model } = this;
    const folders = [model.folder, ...model.locations];
    const before = model.files;
    await work();
    await model.scan(added);
    const after = model.files;
    // The policies apply to what there was, and to what the work has added.
    model.files = [...before, ...model.in(model.folder).filter(({ state }) => state === added)];
    const kept = folders.map((folder, at) => model.mustKeep(folder, COUNTS[at] ?? 0));
    model.files = after;
    for (const [at, folder] of folders.entries()) {
      const lost = kept[at]?.filter((state) => !model.hasIntactFile(state, folder));
      assert.deepEqual(lost, [], folder);
    }
  }

  /** The command may fail: a guard can stop it, or it finds damage. */
  private change(...args: string[]): Promise<void> {
    return this.guarded(() => this.product.run(...args));
  }

  private async backUp(kind: 'complete' | 'partial'): Promise<void> {
    const state = await this.newState(kind);
    const only = kind === 'partial' ? ['--only', `config/state-${state.number}`] : [];
    await this.guarded(() => this.product.succeed('backup', 'prod', ...only), state);
  }

  private async restoreWithSafetyBackup(): Promise<unknown> {
    if (this.model.verdict().state === undefined) return false;
    const state = await this.newState('safety');
    return this.guarded(() => this.product.succeed('restore', 'prod', '--yes'), state);
  }

  private async makeSpare(isEncrypted: boolean): Promise<void> {
    const state = await this.newState('complete');
    const other = new CliWorkspace(join(this.at.folder, `other-${state.number}`), {
      PASSPHRASE: passphraseOf(0),
    });
    const encryption = isEncrypted && { encryption: { passphrase: { env: 'PASSPHRASE' } } };
    await other.configure({ prod: { system: 'swarm', host: this.engine.host, ...encryption } });
    const out = await new Product(other).succeed('backup', 'prod', '--json');
    const { path } = (JSON.parse(out) as { backup: { path: string } }).backup;
    this.spares.push({ state: { ...state, isImported: true }, path, isEncrypted });
  }

  /** Imports an old file, or one that is newer than all backups. */
  private async import(): Promise<void> {
    const canOpen = this.generation > 0;
    const openable = () => this.spares.filter(({ isEncrypted }) => canOpen || !isEncrypted);
    if (openable().length === 0 || this.random.chance(0.3))
      await this.makeSpare(canOpen && this.random.chance(0.5));
    const spare = openable().at(-1) ?? assert.fail();
    this.spares.splice(this.spares.indexOf(spare), 1);
    await this.guarded(() => this.product.import(spare.path), spare.state);
  }

  private async togglePin({ state, manifest }: FoundFile): Promise<void> {
    await this.product.succeed('manage', state.isPinned === true ? 'unpin' : 'pin', manifest.id);
    state.isPinned = state.isPinned !== true;
  }

  private async reencrypt(): Promise<void> {
    this.generation += 1;
    await this.configure();
    const oldIds = this.present().map(({ manifest }) => manifest.id);
    await this.change('manage', 'passphrase', 'prod', '--encrypt-again', '--yes');
    for (const id of oldIds) await this.product.succeed('show', id);
  }

  private async delete({ manifest }: FoundFile): Promise<void> {
    const copies = this.copies().map(({ path }) => path);
    await this.product.succeed('manage', 'delete', manifest.id, '--yes');
    await this.model.scan();
    assert.deepEqual(
      this.copies().map(({ path }) => path),
      copies,
    );
  }

  /** Flips a bit, and lets any reader find that. */
  private async damage({ path, manifest: { id } }: FoundFile): Promise<void> {
    const bytes = await readFile(path);
    const at = Math.floor((this.random.below(1000) * bytes.length) / 1000);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    await writeFile(path, bytes);
    await this.model.scan();
    const exported = join(this.at.folder, `exported-${this.random.word()}`);
    await this.change(
      ...this.random.pick([
        ['verify', id],
        ['restore', id, '--dry-run'],
        ['export', id, exported],
      ]),
    );
  }

  private async lose({ path, state, folder }: FoundFile): Promise<void> {
    await rm(path, { force: true });
    await rm(`${path}.manifest.json`);
    if (folder === this.model.folder) state.hasVanished = true;
  }

  /** As `rm -rf FOLDER/*` does. */
  private async emptyFolder(): Promise<void> {
    const { folder } = this.model;
    for (const { state } of this.model.in(folder)) state.hasVanished = true;
    const names = await readdir(folder).catch(() => []);
    for (const name of names.filter((one) => !one.startsWith('.')))
      await rm(join(folder, name), { recursive: true });
  }

  private async acknowledge(): Promise<void> {
    this.model.acknowledge();
    await this.guarded(() => this.product.succeed('repair', 'prod', '--acknowledge', '--yes'));
  }

  private present(): FoundFile[] {
    return this.model.in(this.model.folder).filter(({ bytes }) => bytes === 'intact');
  }

  private copies(): FoundFile[] {
    return this.model.files.filter(
      ({ folder, bytes }) => folder !== this.model.folder && bytes === 'intact',
    );
  }

  /** Chooses one of the files, most often the first. */
  private async withFile(
    files: FoundFile[],
    use: (file: FoundFile) => Promise<unknown>,
  ): Promise<unknown> {
    const file = files[this.random.chance(0.5) ? 0 : this.random.below(files.length || 1)];
    return file !== undefined && use(file);
  }
}
