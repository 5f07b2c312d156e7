import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import type { CopyCheck, CopyStore } from '../../../src/core/ports';

type Method = 'list' | 'put' | 'write' | 'read' | 'remove' | 'move';

/** A location for copies in memory. */
export class MemoryStore implements CopyStore {
  readonly files = new Map<string, Buffer>();
  /** Names of the files that were uploaded. */
  readonly uploads: string[] = [];
  /** Called before each request. It can throw or wait to simulate a failure or a delay. */
  answer: (method: Method, name: string) => unknown = () => undefined;
  check: CopyCheck | undefined;

  async list(folder: string) {
    await this.answer('list', folder);
    return [...this.files]
      .filter(([name]) => folder === '' || name.startsWith(`${folder}/`))
      .map(([name, { length }]) => ({ name, bytes: length }));
  }

  async put(name: string, { path }: { path: string }) {
    await this.answer('put', name);
    this.files.set(name, await readFile(path));
    this.uploads.push(name);
    return this.check;
  }

  async write(name: string, text: string) {
    await this.answer('write', name);
    this.files.set(name, Buffer.from(text));
  }

  async read(name: string) {
    await this.answer('read', name);
    return Readable.from([this.files.get(name) ?? Buffer.alloc(0)]);
  }

  async remove(name: string) {
    await this.answer('remove', name);
    this.files.delete(name);
  }

  /** Moves as a bucket does: a copy, then a deletion. Only some locations can move files. */
  readonly moving = async (from: string, to: string): Promise<void> => {
    await this.answer('move', from);
    this.files.set(to, this.files.get(from) ?? Buffer.alloc(0));
    await this.remove(from);
  };

  close = (): void => undefined;
}
