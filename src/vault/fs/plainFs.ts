import * as fs from 'node:fs';

// The calls that a listing needs. Loading node:fs/promises takes longer than listing a small vault.

type Done<T> = (error: Error | null, result: T) => void;

const call = <T>(start: (done: Done<T>) => void) =>
  new Promise<T>((resolve, reject) => {
    start((error, result) => (error ? reject(error) : resolve(result)));
  });

export const lstat = (path: string) => call<fs.Stats>((done) => fs.lstat(path, done));
export const mkdir = (path: string, options: fs.MakeDirectoryOptions) =>
  call<string | undefined>((done) => fs.mkdir(path, options, done));
export const readEntries = (folder: string) =>
  call<fs.Dirent[]>((done) => fs.readdir(folder, { withFileTypes: true }, done));
export const opendir = (folder: string, options: fs.OpenDirOptions) =>
  call<fs.Dir>((done) => fs.opendir(folder, options, done));

/** Plain descriptors: with a hundred thousand manifests, Node's file handles would double the time. */
export const descriptors = {
  open: (path: string, flags: number) => call<number>((done) => fs.open(path, flags, done)),
  stat: (file: number) => call<fs.Stats>((done) => fs.fstat(file, done)),
  /** Continues where the last call ended, and returns the number of bytes. */
  read: (file: number, into: Buffer) =>
    call<number>((done) => fs.read(file, into, 0, into.length, null, done)),
  close: (file: number) => call<undefined>((done) => fs.close(file, (e) => done(e, undefined))),
};
