--
-- PostgreSQL database dump
--

\restrict CBmyL4NqbQq6MsNA6wGAwNPWtx9XPM7obhCOCODtEcZ0faCbzuxuvfHUHQxmRzx

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: rpcnet_leases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.rpcnet_leases (
    name text NOT NULL,
    holder text,
    fencing_number bigint NOT NULL,
    version bigint NOT NULL,
    duration_seconds integer NOT NULL
);


--
-- Data for Name: rpcnet_leases; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.rpcnet_leases (name, holder, fencing_number, version, duration_seconds) VALUES ('Released', NULL, 1799124181524, 5, 5);
INSERT INTO public.rpcnet_leases (name, holder, fencing_number, version, duration_seconds) VALUES ('Nightly_job.2', 'worker-1/94858e5fb38e rpcnet Nightly_job.2', 1799124189807, 7, 5);
INSERT INTO public.rpcnet_leases (name, holder, fencing_number, version, duration_seconds) VALUES ('LingeringJob', 'worker-1/a9a5a29fdf87 rpcnet LingeringJob Jobs.LingeringJob', 1799124189802, 7, 5);


--
-- Name: rpcnet_leases rpcnet_leases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.rpcnet_leases
    ADD CONSTRAINT rpcnet_leases_pkey PRIMARY KEY (name);


--
-- PostgreSQL database dump complete
--

\unrestrict CBmyL4NqbQq6MsNA6wGAwNPWtx9XPM7obhCOCODtEcZ0faCbzuxuvfHUHQxmRzx

