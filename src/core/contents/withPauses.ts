import { setImmediate as turn } from 'node:timers/promises';

const OBJECTS_PER_TURN = 2000;

/** Lets the event loop run now and then, so that a long walk can be cancelled. */
export async function* withPauses<T>(
  objects: Iterable<T>,
  perTurn = OBJECTS_PER_TURN,
): AsyncGenerator<T, undefined> {
  let count = 0;
  for (const object of objects) {
    yield object;
    if (++count % perTurn === 0) await turn();
  }
}
