namespace RpcNet.Hosting.Tests.Lifecycle;

[RpcService("test.v1.Answers")]
public interface IAnswers
{
    Task<string> AskAsync(string question = "");
}

internal sealed class Answers(Func<string, Task<string>> answer) : IAnswers
{
    public Answers(string name)
        : this(_ => Task.FromResult(name))
    {
    }

    public Task<string> AskAsync(string question) => answer(question);
}
