/** Returns a function for `count` callers. The last call starts `action`, and every call ends with its result. */
export function afterAll(count: number, action: () => Promise<void>): () => Promise<void> {
  let missing = count;
  let start = (): void => undefined;
  const done = new Promise<void>((resolve) => (start = resolve)).then(action);
  return () => {
    if (--missing === 0) start();
    return done;
  };
}
