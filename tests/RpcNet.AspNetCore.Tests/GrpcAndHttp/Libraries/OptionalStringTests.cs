namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

[RpcService("optional-notes")]
public interface IOptionalNotes
{
    Task AddAsync(Note note, CancellationToken cancellationToken);
}

public sealed class OptionalStringTests
{
    [Fact]
    public void OptionalString_UnsetOrEmpty_ArrivesSo() =>
        Assert.All([new Note(), new Note { Title = "" }, new Note { Footer = "a" }], sent =>
        Assert.All(Wire.Copies(sent), copy => Assert.Equal((sent.HasTitle, sent.HasFooter, sent), (copy.HasTitle, copy.HasFooter, copy))));
}
