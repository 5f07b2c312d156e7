import type { OnMachine } from '../../runtime/cluster/clusterEntry';

/** Runs background work one after the other on each machine, so that a slow server delays no other. */
export class MachineQueues {
  readonly #last = new Map<OnMachine['server'], Promise<void>>();

  add({ server }: OnMachine, work: () => Promise<void>): Promise<void> {
    const done = (this.#last.get(server) ?? Promise.resolve()).then(work, work);
    this.#last.set(server, done);
    return done;
  }
}
