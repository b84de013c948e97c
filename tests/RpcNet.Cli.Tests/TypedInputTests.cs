using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Tests;

public sealed class TypedInputTests
{
    [Theory]
    [InlineData("{\r\n}\r\n\u001A\r\nlater\r\n")]
    [InlineData("{\n}\n")]
    public void Input_EndsAtControlZOrWithTheConsole(string typed)
    {
        using var input = new TypedInput(new StringReader(typed));

        Assert.Equal("{\n}\n", input.ReadToEnd());
    }
}
