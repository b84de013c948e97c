using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace RpcNet.Hosting.Reload;

/// <summary>
/// Notices when an edit makes a configuration file unreadable, or deletes it. .NET then drops all of the file's values
/// without a message, which would look as if somebody had removed them.
/// </summary>
internal sealed class SettingsFiles : IDisposable
{
    private readonly List<WatchedFile> _files;

    /// <param name="providers">The sources of the configuration.</param>
    /// <param name="section">The path of RpcNet's section.</param>
    /// <param name="onBroken">Gets the problem of each bad edit.</param>
    /// <param name="onLoaded">Called after each good edit.</param>
    public SettingsFiles(IEnumerable<IConfigurationProvider> providers, string? section, Action<string> onBroken, Action onLoaded) =>
        _files = [.. providers.OfType<FileConfigurationProvider>().Select(p => new WatchedFile(p, section, onBroken, onLoaded))];

    /// <summary>Why some of RpcNet's settings can't be read at the moment; empty if all can.</summary>
    public List<string> Problems => [.. _files.Where(static f => f.HadSettings).Select(static f => f.Problem).OfType<string>()];

    /// <summary>Whether the provider's file is broken, and that has been reported.</summary>
    public bool HasReported(IConfigurationProvider provider) => _files.Exists(f => f.Provider == provider && f.Problem is not null);

    public void Dispose() => _files.ForEach(static file => file.Dispose());

    private sealed class WatchedFile : IDisposable
    {
        private readonly FileConfigurationProvider _provider;
        private readonly string? _section;
        private readonly Action<string> _onBroken;
        private readonly Action _onLoaded;
        private readonly IDisposable _subscription;

        /// <summary>If the application ignores a failure, the provider reports a change all the same.</summary>
        private FileLoadExceptionContext? _lastFailure;

        private bool _hadLimits;

        public WatchedFile(FileConfigurationProvider provider, string? section, Action<string> onBroken, Action onLoaded)
        {
            _provider = provider;
            _section = section;
            _onBroken = onBroken;
            _onLoaded = onLoaded;
            NoteContents();
            provider.Source.OnLoadException += OnFailed;
            _subscription = ChangeToken.OnChange(provider.GetReloadToken, OnChanged);
        }

        public IConfigurationProvider Provider => _provider;

        /// <summary>Whether the last readable version had settings of RpcNet.</summary>
        public bool HadSettings { get; private set; }

        public string? Problem { get; private set; }

        public void Dispose()
        {
            _provider.Source.OnLoadException -= OnFailed;
            _subscription.Dispose();
        }

        private void OnFailed(FileLoadExceptionContext failure)
        {
            // A parser's own message can quote the file, which may hold secrets.
            var problem = failure.Exception.GetBaseException() switch
            {
                JsonException { LineNumber: { } line } => $"{_provider.Source.Path} isn't valid JSON in line {line + 1}.",
                FileNotFoundException or DirectoryNotFoundException => $"{_provider.Source.Path} is missing.",
                _ => $"{_provider.Source.Path} can't be read. Check its syntax, and that no key appears twice.",
            };
            _lastFailure = failure;
            Report(problem);
        }

        private void OnChanged()
        {
            var failure = Interlocked.Exchange(ref _lastFailure, null);
            var hasValues = Has(section: null);
            if (!hasValues && failure is { Ignore: true })
            {
                return;
            }

            // A deployment may delete a file before it copies the new one. Jobs that have started meanwhile can't be undone.
            var source = _provider.Source;
            if (_hadLimits && !hasValues && source.FileProvider?.GetFileInfo(source.Path ?? "").Exists == false)
            {
                Report($"{source.Path} is missing. To remove its limits or permissions, edit the file instead.");
                return;
            }

            NoteContents();
            Problem = null;
            _onLoaded();
        }

        private void Report(string problem)
        {
            Problem = problem;
            _onBroken(problem);
        }

        private void NoteContents()
        {
            var prefix = _section is null ? "" : $"{_section}:";
            HadSettings = Has(_section);
            _hadLimits = Has($"{prefix}AcceptedAgents") || Has($"{prefix}Server:ConcurrencyLimits");
        }

        private bool Has(string? section) => _provider.GetChildKeys([], section).Any();
    }
}
