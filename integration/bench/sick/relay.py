"""Delays the connections that the firewall diverts to it. Unlike netem, it needs no module of the kernel."""

import asyncio
import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

SO_ORIGINAL_DST = 80


class Relay:
    """Carries each connection to the address that was dialled. It runs until the program ends."""

    def __init__(self) -> None:
        self.delay = 0.0
        self.delayed_bytes = 0
        listener = socket.socket(proto=socket.IPPROTO_TCP)
        listener.bind(("127.0.0.1", 0))
        listener.listen()
        self.port: int = listener.getsockname()[1]
        threading.Thread(target=lambda: asyncio.run(self.serve(listener)), daemon=True).start()

    @contextmanager
    def delaying(self, seconds: float) -> Iterator[None]:
        self.delay = seconds
        try:
            yield
        finally:
            self.delay = 0
        if not self.delayed_bytes:
            raise RuntimeError("no connection went through the relay")

    async def serve(self, listener: socket.socket) -> None:
        server = await asyncio.start_server(self.connect, sock=listener)
        await server.serve_forever()

    async def connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        port, host = struct.unpack("!2xH4s8x", writer.get_extra_info("socket").getsockopt(socket.SOL_IP, SO_ORIGINAL_DST, 16))
        with suppress(OSError):
            far_reader, far_writer = await asyncio.open_connection(socket.inet_ntoa(host), port)
            await asyncio.gather(self.carry(reader, far_writer), self.carry(far_reader, writer))
        writer.close()

    async def carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        now = asyncio.get_running_loop().time
        queue: asyncio.Queue[tuple[float, bytes] | None] = asyncio.Queue(2000)

        async def receive() -> None:
            with suppress(OSError):
                while data := await reader.read(65536):
                    self.delayed_bytes += len(data) if self.delay else 0
                    await queue.put((now() + self.delay, data))
            await queue.put(None)

        async def send() -> None:
            while entry := await queue.get():
                due, data = entry
                await asyncio.sleep(due - now())
                if not writer.is_closing():
                    writer.write(data)
            writer.close()

        await asyncio.gather(receive(), send())
