// `node test/run.mjs` runs the quick steps, `… rest` the others, `… all` both, and `… NAME` the named ones. Steps run
// in parallel after the build.
import { spawn } from 'node:child_process';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { clearTimeout, setTimeout } from 'node:timers';
import { ensureInstalled, root } from './install.mjs';
import { all, quick, rest } from './steps.mjs';

const STEP_MINUTES = 30;
const SLOWEST = 10;
/** The maximum number of failed files that are retried. More failures than this are not flakiness. */
const AGAIN = 8;
const strict = ['1', 'true'].includes(process.env.CI ?? '');
/** The folder for each step's output. */
const folder = join(root, 'test-output', 'steps');

const running = new Set();
let stopping = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    stopping = true;
    // The children stop their own processes, and this process waits for them.
    setTimeout(() => process.exit(1), 15_000).unref();
    for (const child of running) end(child, 'SIGTERM');
  });
}

/** Signals a program's whole process group, which includes the programs that npm starts. */
function end({ pid }, signal) {
  try {
    process.kill(process.platform === 'win32' ? pid : -pid, signal);
  } catch {
    // The process has already exited.
  }
}

/** Runs one program of a step. Returns its exit code, or a text that says why there is none. */
async function runProgram({ program, args, env }, { out, counts }) {
  const child = spawn(program, args, {
    cwd: root,
    env: { ...process.env, CLUSTER_BACKUP_TEST_COUNTS: counts, ...env },
    stdio: ['ignore', out, out],
    detached: process.platform !== 'win32',
  });
  running.add(child);
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    end(child, 'SIGTERM');
    setTimeout(() => end(child, 'SIGKILL'), 15_000).unref();
  }, STEP_MINUTES * 60_000);
  const how = await new Promise((done) => {
    child.once('error', (error) => done(error.message));
    child.once('exit', (code, signal) => done(code ?? signal));
  });
  clearTimeout(timer);
  running.delete(child);
  return late ? `not done after ${STEP_MINUTES} minutes` : how;
}

async function runStep(step) {
  const file = join(folder, `${step.name}.txt`);
  const counts = join(folder, `${step.name}.json`);
  const began = Date.now();
  const out = await open(file, 'w');
  let how = 0;
  for (const program of step.commands) {
    how = stopping
      ? 'nothing, as this was stopped'
      : await runProgram(program, { out: out.fd, counts });
    if (how !== 0) break;
  }
  await out.close();
  const seconds = Math.round((Date.now() - began) / 1000);
  const result = { passed: 0, failed: 0, skipped: 0 };
  Object.assign(result, { failures: [], failedFiles: [], missing: [], slow: [] });
  if (step.tests) Object.assign(result, await readFile(counts, 'utf8').then(JSON.parse, () => {}));
  // Mocha's exit code is the number of failed tests, including those that lack a program.
  const expected = step.tests ? result.failed + result.missing.length : 0;
  let problem = how === expected || (how !== 0 && expected > 0) ? undefined : `ended with ${how}`;
  if (result.failed > 0) problem ??= `${result.failed} failed`;
  if (step.tests && result.passed + result.failed + result.missing.length === 0) {
    problem ??= 'ran no test';
  }
  if (strict && result.skipped > 0)
    problem ??= `skipped ${result.skipped}, which CI does not allow`;
  return { step, file, seconds, problem, ...result };
}

/** Runs steps in parallel, each after its dependencies. Returns the results in the order of the steps. */
async function runAll(steps) {
  const { default: pLimit } = await import('p-limit');
  // More than the cores, because a step waits for engines, the editor or downloads about half of the time.
  const limit = pLimit(availableParallelism() + 2);
  const idleLimit = pLimit(Math.ceil(availableParallelism() / 2));
  const ends = new Map();
  for (const step of steps) {
    const needed = (step.after ?? []).flatMap((name) => ends.get(name) ?? []);
    const end = Promise.all(needed).then((before) => {
      const failed = before.find(({ problem }) => problem !== undefined);
      if (failed !== undefined) return { step, problem: `not run: ${failed.step.name} failed` };
      const run = async () => {
        const result = await runStep(step);
        await tell(result);
        return result;
      };
      return step.waits ? idleLimit(run) : limit(run);
    });
    ends.set(step.name, end);
  }
  return Promise.all(ends.values());
}

/**
 * Runs each failed file again on its own, because tests with real servers can time out on a busy machine. A file that
 * then passes is listed at the end with its first failure.
 */
async function runAgain(result) {
  const { step, failedFiles = [], failed } = result;
  const [{ again } = {}] = step.commands;
  if (failed === 0 || again === undefined || stopping) return;
  if (failedFiles.length === 0 || failedFiles.length > AGAIN) return;
  for (const [at, file] of failedFiles.entries()) {
    const once = { ...step, name: `${step.name}-again-${at + 1}`, commands: [again([file])] };
    const { problem } = await runStep(once);
    console.log(`${problem === undefined ? 'ok' : 'FAILED'}  ${file}, run again on its own`);
    if (problem !== undefined) return;
  }
  const unsteady = { unsteady: result.failures, failures: [] };
  Object.assign(result, {
    problem: undefined,
    passed: result.passed + failed,
    failed: 0,
    ...unsteady,
  });
}

async function tell({ step, file, problem, ...result }) {
  if (problem !== undefined) console.log(`\n${await readFile(file, 'utf8')}`);
  console.log(`${lineOf({ step, problem, ...result })}  ${step.title}`);
}

function lineOf({ step, seconds = 0, problem, passed, failed, skipped, missing = [] }) {
  const tests = step.tests && passed !== undefined ? `${passed} passed, ${failed} failed` : '';
  const others = skipped > 0 ? `, ${skipped} skipped` : '';
  const state = problem === undefined ? (missing.length > 0 ? 'part' : 'ok') : 'FAILED';
  return `${state.padEnd(7)}${step.name.padEnd(13)}${`${seconds} s`.padStart(6)}  ${tests}${others}`;
}

function chosenSteps(names) {
  if (names.length === 0) return quick;
  if (names.join() === 'rest') return rest;
  if (names.join() === 'all') return all;
  const known = [...quick, ...rest.filter(({ name }) => name !== 'build')];
  const unknown = names.find((name) => !known.some((step) => step.name === name));
  if (unknown !== undefined) {
    const list = known.map(({ name }) => name).join(', ');
    console.error(`No step is called ${unknown}; there are ${list}.`);
    process.exit(2);
  }
  return known.filter(({ name }) => name === 'build' || names.includes(name));
}

const began = Date.now();
const steps = chosenSteps(process.argv.slice(2));
await ensureInstalled();
await rm(folder, { recursive: true, force: true });
await mkdir(folder, { recursive: true });
const results = await runAll(steps);
for (const result of results) await runAgain(result);

console.log('\nThe slowest tests');
const slow = results.flatMap(({ step, slow: tests = [] }) => tests.map((t) => ({ step, ...t })));
for (const { step, title, ms } of slow.sort((a, b) => b.ms - a.ms).slice(0, SLOWEST)) {
  console.log(`${(ms / 1000).toFixed(1).padStart(6)} s  ${step.name}: ${title}`);
}
console.log('\nAll steps');
for (const result of results) console.log(lineOf(result));
for (const { step, problem, missing = [], failures = [], unsteady = [] } of results) {
  for (const part of new Set(missing)) console.log(`\nNot tested in ${step.name}: ${part}`);
  if (problem !== undefined) console.log(`\nFAILED: ${step.name}: ${problem}`);
  for (const failure of failures) console.log(`\nFAILED in ${step.name}: ${failure}`);
  for (const failure of unsteady) {
    console.log(`\nUNSTEADY in ${step.name}, passed when run again on its own: ${failure}`);
  }
}
const sum = (kind) => results.reduce((all, result) => all + (result[kind] ?? 0), 0);
const broken = results.filter(({ problem }) => problem !== undefined).length;
console.log(`\n${Math.round((Date.now() - began) / 1000)} s in all`);
console.log(`${sum('passed')} passed, ${Math.max(sum('failed'), broken)} failed`);
process.exitCode = broken > 0 ? 1 : 0;
