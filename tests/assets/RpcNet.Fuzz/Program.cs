using System.Globalization;
using RpcNet.Fuzz;
using SharpFuzz;

// eng/fuzz.sh calls this program.
switch (args)
{
    case ["list"]:
        Console.WriteLine(string.Join('\n', FuzzTarget.All.Keys));
        return 0;
    case ["run", var name]:
        Fuzzer.Run(stream =>
        {
            using var input = new MemoryStream();
            stream.CopyTo(input);
            FuzzTarget.All[name].Run(input.ToArray());
        });
        return 0;
    case ["export", var name, var folder]:
        foreach (var (input, index) in Corpus.Read(name).Concat(FuzzTarget.All[name].Seeds()).Select(static (input, index) => (input, index)))
        {
            File.WriteAllBytes(Path.Combine(folder, index.ToString("D5", CultureInfo.InvariantCulture)), input);
        }

        return 0;
    case ["import", var name, var folder, var corpus]:
        Corpus.Write(Path.Combine(corpus, $"{name}.txt"), Directory.GetFiles(folder).Select(File.ReadAllBytes));
        return 0;
    default:
        Console.Error.WriteLine("usage: list | run TARGET | export TARGET FOLDER | import TARGET FOLDER CORPUS");
        return 2;
}
