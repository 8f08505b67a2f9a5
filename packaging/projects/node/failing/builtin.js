// package.test.ts checks that only the failing test shows its log.
import assert from "node:assert";
import { test } from "node:test";
import { startFor } from "helenus";

for (const count of [1, 2]) {
  test(`a database has ${count} nodes`, async (t) => assert.equal((await startFor(t)).nodes.length, count));
}
