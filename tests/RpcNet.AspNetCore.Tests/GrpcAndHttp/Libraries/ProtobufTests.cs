using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

public sealed class ProtobufTests
{
    internal static Parcel Full => Parcel.Parser.ParseJson("""
        { "a": [-1, 300], "b": [-2147483648, 2], "c": [-3, 3], "d": [4294967295], "e": 4294967295, "f": "-9223372036854775808",
          "g": "-9223372036854775807", "h": ["-8"], "i": "18446744073709551615", "j": "18446744073709551615", "k": [0.1], "l": -0.2,
          "m": true, "n": ["", "ä"], "o": "AQI=", "p": "LARGE", "q": { "0": {}, "-1": { "text": "t" } }, "r": 0,
          "s": "2020-01-02T03:04:05.000000006Z", "t": { "k": [null, 0, "", false, {}] }, "v": {}, "w": 0, "z": { "x": "" } }
        """);

    [Fact]
    public void Message_WithEveryKindOfField_Arrives()
    {
        Wire.AssertArrives(Full);
        Wire.AssertArrives(new Parcel { U = Any.Pack(Full) });
        Wire.AssertArrives<Parcel?>(null);
        Wire.AssertArrives(ByteString.CopyFromUtf8("a"));
    }

    [Fact]
    public void Message_WithUnknownFields_KeepsThem() =>
        Wire.AssertArrives(WithBytes.Parser.ParseFrom(new WithOneof { Second = 1 }.ToByteArray()));

    [Fact]
    public void Message_WithAnyFields_IsWrittenAsProtobuf()
    {
        Check(new Label { Text = "a" });
        Check(new WithMap { Text = "a" });
        Check(new WithBytes { Text = "a" });
        Check(new WithOneof { Text = "a" });
        Check(new WithOptional { Text = "a" });
        Check(new WithInner { Text = "a" });

        static void Check<T>(T newer)
            where T : IMessage
        {
            Assert.Equal([0xC4, 3, .. newer.ToByteArray()], Wire.Write(newer));
            Assert.Equal("a", Wire.Read<Label>(Wire.Write(newer)).Text);
            Assert.Equal(newer, Wire.Read<T>(Wire.Write(new Label { Text = "a" })));
        }
    }

    [Fact]
    public void Field_ThatWasRenamed_Arrives() => Assert.Equal("a", Wire.Read<Note>(Wire.Write(new Label { Text = "a" })).Title);

    [Fact]
    public void Map_WithMoreOrFewerFields_IsRead()
    {
        byte[] map = [0x82, 0xA4, .. "Text"u8, 0xA1, .. "a"u8, 0xA5, .. "Added"u8, 0x81, 0xA1, .. "b"u8, 1];
        Assert.Equal(new WithMap { Text = "a", Added = { ["b"] = 1 } }, Wire.Read<WithMap>(map));
        Assert.Equal(new Label { Text = "a" }, Wire.Read<Label>(map));
        Assert.Equal(new Note { Text = "a" }, Wire.Read<Note>([0x82, 0xA4, .. "Text"u8, 0xA1, .. "a"u8, 0xA5, .. "Title"u8, 0xC0]));
    }

    [Fact]
    public void Map_ThatWouldBeMisread_IsRefused()
    {
        Wire.AssertNotRead<WithOneof>([0x82, 0xA5, .. "First"u8, 0xA0, 0xA6, .. "Second"u8, 0], "oneof 'choice'");
        Wire.AssertNotRead<WithOneof>([0x81, 0xA4, .. "text"u8, 0xA0], "Text under another name");
        Wire.AssertNotRead<Label>([0x81, 0xA5, .. "Title"u8, 0xA1, .. "a"u8], "Text under another name");
    }

    [Fact]
    public void Message_WithACycle_FailsAtTheSender()
    {
        var parcel = new Parcel { T = new() };
        parcel.T.Fields["a"] = Value.ForList(Value.ForStruct(parcel.T));
        Wire.AssertNotSent(parcel, "cycle");
    }
}
