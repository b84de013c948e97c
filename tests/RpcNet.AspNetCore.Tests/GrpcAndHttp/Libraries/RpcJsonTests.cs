namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

public sealed class RpcJsonTests
{
    [Fact]
    public void Type_InAContext_TravelsWithItsOptions()
    {
        Assert.Equal([0xD8, 20, .. """{"item_count":2}"""u8], Wire.Write(new Waybill(2)));
        Wire.AssertArrives(new Waybill(2));
        Wire.AssertArrives<Waybill?>(null);
    }

    [Fact]
    public void Type_WithFields_Arrives() => Wire.AssertArrives(new AsJson<(int, string)>((1, "a")));

    [Fact]
    public void Value_ThatJsonWouldChange_FailsAtTheSender()
    {
        Wire.AssertNotSent(new AsJson<Sealed>(new(1)), "Sealed as {}");
        Wire.AssertNotSent(new AsJson<Counter>(new() { Count = 1 }), ".Value.Count");
        Wire.AssertNotSent(new AsJson<Waybill>(new ExpressWaybill(1)), "ExpressWaybill as Waybill");
        Wire.AssertNotSent<Waybill>(new ExpressWaybill(1), "ExpressWaybill as Waybill");
    }

    [Fact]
    public void Members_FromAPeerWithoutTheAttribute_AreRefused() =>
        Wire.AssertNotRead<Waybill>([0x81, 0xA9, .. "ItemCount"u8, 2], "[RpcJson]");
}
