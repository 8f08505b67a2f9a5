import { defineConfig } from "vitest/config";

// The timeouts only catch hangs.
export default defineConfig({ test: { testTimeout: 120_000, hookTimeout: 120_000 } });
