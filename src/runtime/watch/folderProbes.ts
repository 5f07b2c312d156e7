import { statfs } from 'node:fs/promises';

/** The disks of a share may have to spin up. */
const TIMEOUT_MS = 90_000;

/**
 * Tells whether backup folders respond. A call to a disconnected share blocks one of the threads that a process
 * has for all files, so a folder gets one call at a time, however many clusters use it.
 */
export class FolderProbes {
  readonly #running = new Map<string, Promise<boolean>>();

  /** @param onReturn is called when a folder responds after its time was over */
  constructor(private readonly onReturn: (folder: string) => void) {}

  /** An error is a response too. */
  responds(folder: string): Promise<boolean> {
    const probe = this.#running.get(folder) ?? this.#probe(folder);
    this.#running.set(folder, probe);
    return probe;
  }

  #probe(folder: string): Promise<boolean> {
    return new Promise((resolve) => {
      let isLate = false;
      const timer = setTimeout(() => {
        isLate = true;
        resolve(false);
      }, TIMEOUT_MS);
      const onResponse = () => {
        clearTimeout(timer);
        this.#running.delete(folder);
        resolve(true);
        if (isLate) this.onReturn(folder);
      };
      // No cache can answer this call.
      statfs(folder).then(onResponse, onResponse);
    });
  }
}
