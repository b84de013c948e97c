namespace RpcNet.Compatibility.App.Support;

/// <summary>Passes texts between probes that run in one folder. The test ends a probe that waits too long.</summary>
internal static class Mailbox
{
    public static async Task PostAsync(string name, string text = "")
    {
        await File.WriteAllTextAsync($"{name}.new", text);
        File.Move($"{name}.new", name);
    }

    public static async Task<string> ReceiveAsync(string name)
    {
        while (!File.Exists(name))
        {
            await Task.Delay(20);
        }

        return await File.ReadAllTextAsync(name);
    }
}
