import sys

import grpc
from notes_pb2 import Note
from probe_pb2_grpc import ProbeStub

TOKEN = [("authorization", "Bearer ann")]

with grpc.insecure_channel(sys.argv[1], compression=grpc.Compression.Gzip) as channel:
    probe = ProbeStub(channel)
    answers = [
        probe.Ask(Note(text="a"), metadata=TOKEN, timeout=60),
        *probe.Download(Note(text="b"), metadata=TOKEN),
        probe.Upload(iter([Note(text="c"), Note(text="d")]), metadata=TOKEN),
        *probe.Converse(iter([Note(text="e"), Note(text="f")]), metadata=TOKEN),
    ]
    print(*(answer.text for answer in answers))
    try:
        probe.Ask(Note(text="fail"), metadata=TOKEN)
    except grpc.RpcError as error:
        print(error.code().name, error.details(), dict(error.trailing_metadata())["tray"])
